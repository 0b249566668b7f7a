"""The files that survive a power loss in a trace. The lines have the format of strace 6.1."""

import pytest

from orchestrator.trial.acceptor import traced_power
from orchestrator.trial.acceptor.file_system import Unobservable
from orchestrator.trial.acceptor.system_calls import SystemCallReplay, parse

CREATE = '1 openat(AT_FDCWD</s>, "a", O_RDWR|O_CREAT|O_CLOEXEC, 0666) = 3</s/a>'
WRITE = '1 write(3</s/a>, "one", 3)        = 3'
FSYNC = "1 fsync(3</s/a>)                  = 0"
RENAME = '1 rename("/s/a", "/s/b")          = 0'
SYNC_FOLDER = """1 openat(AT_FDCWD</s>, "/s", O_RDONLY|O_CLOEXEC) = 4</s>
1 fsync(4</s>) = 0"""
MAP = "1 mmap(NULL, 3, PROT_READ|PROT_WRITE, MAP_SHARED, 3</s/a>, 0) = 0x7f6a0c45d000"
REPLY = '1 sendmsg(9<socket:[33]>, {msg_iov=[{iov_base="x", iov_len=1}], msg_iovlen=1}, 0) = 1'
SAVED = (CREATE, WRITE, FSYNC)

CASES = {
    "nothing synced": ((CREATE, WRITE), {}),
    "file synced": (SAVED, {"a": b"one"}),
    "only the directory synced": ((CREATE, WRITE, SYNC_FOLDER), {"a": b""}),
    "write after the sync": ((*SAVED, WRITE), {"a": b"one"}),
    "failed sync": ((CREATE, WRITE, "1 fsync(3</s/a>) = -1 EIO (Input/output error)"), {}),
    "interrupted sync": ((CREATE, WRITE, "1 fsync(3</s/a> <unfinished ...>"), {}),
    "sync of everything": ((CREATE, WRITE, RENAME, "2 sync() = 0"), {"b": b"one"}),
    "O_DSYNC": ((CREATE.replace("O_RDWR", "O_RDWR|O_DSYNC"), WRITE), {"a": b"one"}),
    "unsynced truncation": ((*SAVED, CREATE.replace("O_CREAT", "O_TRUNC")), {"a": b"one"}),
    "synced truncation": ((*SAVED, "1 ftruncate(3</s/a>, 1) = 0", FSYNC), {"a": b"o"}),
    "unsynced rename": ((*SAVED, RENAME), {"a": b"one"}),
    "rename, then directory sync": ((*SAVED, RENAME, SYNC_FOLDER), {"b": b"one"}),
    "rename, then file sync": ((*SAVED, RENAME, "1 fsync(3</s/b>) = 0"), {"b": b"one"}),
    "log rotation": ((*SAVED, RENAME, CREATE, FSYNC), {"a": b"", "b": b"one"}),
    "deletion": ((*SAVED, '1 unlink("a") = 0'), {}),
    "deletion after a rename": ((*SAVED, RENAME, '1 unlinkat(4</s>, "b", 0) = 0'), {}),
    "new directory": (
        ('1 mkdir("d", 0777) = 0', *(line.replace("/s/a", "/s/d/a") for line in SAVED)),
        {"d": None, "d/a": b"one"},
    ),
    "relative paths": (
        (*SAVED, '1 chdir("..") = 0', '1 link("s/a", "s/b") = 0', SYNC_FOLDER),
        {"a": b"one", "b": b"one"},
    ),
    "offsets": (
        (
            *SAVED,
            "1 lseek(3</s/a>, 0, SEEK_SET) = 0",
            "1 read(0x3, 0x7f6a0b78b990, 0x1) = 0x1",
            '1 pwrite64(3</s/a>, "z", 1, 4) = 1',
            '1 write(3</s/a>, "short", 5) = 1',
            FSYNC,
        ),
        {"a": b"ose\0z"},
    ),
    "child inherits a descriptor before vfork returns": (
        (
            CREATE,
            "1 vfork( <unfinished ...>",
            "2 dup2(3</s/a>, 1) = 1</s/a>",
            "2 close(3</s/a>) = 0",
            '2 write(1</s/a>, "hi", 2) = 2',
            "1 <... vfork resumed>)              = 2",
            WRITE,
            FSYNC,
        ),
        {"a": b"hione"},
    ),
    "thread shares later descriptors": (
        (
            "1 clone3({flags=CLONE_VM|CLONE_FS|CLONE_FILES} => {parent_tid=[2]}, 88) = 2",
            CREATE,
            '2 write(3</s/a>, "one", 3 <unfinished ...>',
            REPLY,
            "2 <... write resumed>) = 3",
            FSYNC,
        ),
        {"a": b"one"},
    ),
    "escapes": (
        (
            r'1 creat("a, \"b\">\303\251", 0777) = 3</s/a, \"b\"\76\303\251>',
            (
                r'1 pwritev2(3</s/a, \"b\"\76\303\251>, [{iov_base="x\") = 1\n", iov_len=8}, '
                r'{iov_base="\0\3771", iov_len=3}], 2, -1, RWF_DSYNC) = 11'
            ),
        ),
        {'a, "b">é': b'x") = 1\n\0\xff1'},
    ),
    "O_TMPFILE": (
        (
            '1 openat(AT_FDCWD</s>, ".", O_WRONLY|O_TMPFILE, 0777) = 7</s/#21>(deleted)',
            '1 write(7</s/#21>(deleted), "t", 1) = 1',
            "1 fsync(7</s/#21>(deleted)) = 0",
            '1 linkat(AT_FDCWD</s>, "/proc/self/fd/7", AT_FDCWD</s>, "t", AT_SYMLINK_FOLLOW) = 0',
            SYNC_FOLDER,
        ),
        {"t": b"t"},
    ),
}


@pytest.mark.parametrize(("lines", "left"), CASES.values(), ids=CASES)
def test_power_loss_leaves_only_durable_changes(lines, left):
    """Each case is one rule of the contract, or one way to make the same calls."""
    replay = SystemCallReplay(parse("\n".join(lines) + "\n"), "/s")
    assert replay.disk.after_power_loss("/s") == left


@pytest.fixture
def folder(tmp_path):
    """An empty state directory, with room for the trace next to it."""
    (state := tmp_path.resolve() / "state").mkdir()
    return state


def _lose(folder, lines, content):
    """Simulate a power loss for a trace that ended with ``content`` in the file ``a``."""
    (folder / "a").write_bytes(content)
    folder.with_name("trace").write_text("\n".join(lines).replace("</s", f"<{folder}"))
    return traced_power.lose(folder)


@pytest.mark.parametrize(
    ("ending", "lost", "left"),
    [((FSYNC, REPLY), [], b"oneone"), ((REPLY, FSYNC), ["a"], b"one")],
)
def test_sync_counts_only_before_the_reply(folder, ending, lost, left):
    """The result does not depend on how quickly the kill follows the reply."""
    assert _lose(folder, (*SAVED, WRITE, *ending, ""), b"oneone") == lost
    assert (folder / "a").read_bytes() == left


@pytest.mark.parametrize("content", [b"one", b"onetwo"])
def test_write_that_the_kill_interrupts_may_or_may_not_have_happened(folder, content):
    """The trace explains the file in both cases."""
    _lose(folder, (*SAVED, REPLY, '1 write(3</s/a>, "two", 3'), content)
    assert (folder / "a").read_bytes() == b"one"


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        ((), "do not explain the content of 'a'"),
        ((CREATE,), "do not explain the content of 'a'"),
        (SAVED, "do not explain the content of 'a'"),
        ((*SAVED, MAP, "1 msync(0x7f6a0c45d000, 3, MS_SYNC) = 0"), "mmap"),
        ((*SAVED, "1 io_submit(0x7f6a0c45d000, 1, [{aio_data=0}]) = 1"), "AIO"),
        ((*SAVED, "1 ftruncate(3</s/a>, 1099511627776) = 0"), "128 MiB"),
    ],
)
def test_files_stay_unchanged_if_the_trace_does_not_show_their_writes(folder, lines, reason):
    """Such a write may have been synced, so undoing it could fail a correct program."""
    with pytest.raises(Unobservable, match=reason):
        _lose(folder, (*lines, REPLY, ""), b"two")
    assert (folder / "a").read_bytes() == b"two"


def test_asynchronous_msync_makes_nothing_durable(folder):
    """MS_ASYNC returns without waiting for the disk."""
    lines = (*SAVED, MAP, "1 msync(0x7f6a0c45d000, 3, MS_ASYNC) = 0", REPLY, "")
    assert _lose(folder, lines, b"two") == ["a"]
    assert (folder / "a").read_bytes() == b"one"
