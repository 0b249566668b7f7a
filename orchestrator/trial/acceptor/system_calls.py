"""A parser for the output of ``strace -f -y``, and a replay of it on the file system model."""

import posixpath
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Final

from orchestrator.trial.acceptor.file_system import FileSystem, Inode, Unobservable

_OPENS: Final = ("open", "openat", "openat2", "creat")
_FORKS: Final = ("clone", "clone3", "fork", "vfork")
_WRITES: Final = ("write", "writev", "pwrite64", "pwritev", "pwritev2")
_RESIZES: Final = ("truncate", "ftruncate", "fallocate")
_NAME_CHANGES: Final = (
    *("mkdir", "mkdirat", "rename", "renameat", "renameat2", "link", "linkat"),
    *("unlink", "unlinkat", "rmdir"),
)
_SYNCS: Final = ("fsync", "fdatasync", "sync", "syncfs", "msync")
_SENDS: Final = ("write", "writev", "sendto", "sendmsg", "sendmmsg", "sendfile", "splice")
READS: Final = ("read", "readv")
"""The calls that matter only because they move a file's offset. Trace them without their data."""
TRACED: Final = frozenset(
    (
        *(*_OPENS, *_FORKS, *_WRITES, *_RESIZES, *_NAME_CHANGES, *_SYNCS, *_SENDS, *READS),
        *("close", "dup", "dup2", "dup3", "fcntl", "lseek", "chdir", "fchdir", "mmap"),
        *("io_submit", "io_uring_setup"),
    )
)
STDOUT_PIPE: Final = "paxos-lab-stdout.pipe"
"""The name of the pipe through which a program sends messages if it uses no sockets."""

_STRING: Final = re.compile(r'"((?:[^"\\]++|\\.)*+)"')
_TARGET: Final = re.compile(r"(?<=\w)<(?!<)((?:[^>\\]++|\\.)*+)>")
"""The text that ``-y`` prints after a descriptor: its path, or text such as ``socket:[7]``."""
_ARGUMENT: Final = re.compile(rf" ?((?:{_STRING.pattern}|{_TARGET.pattern}|[^,])+)")
_LINE: Final = re.compile(r"(\d+) +(?:<\.\.\. \w+ resumed>(.*)|(\w+)\((.*))")
_RESULT: Final = re.compile(r'(.*)\) += ((?:-?\d|\?)(?:[^"\\]|\\.)*)')
_NUMBER: Final = re.compile(r"-?(?:0x[\da-f]+|\d+)")
_UNFINISHED: Final = " <unfinished ...>"


@dataclass(frozen=True)
class Call:
    """A system call. Its ``result`` is empty if the process was killed before it returned."""

    thread: int
    name: str
    arguments: Sequence[str]
    result: str

    @property
    def is_send(self) -> bool:
        """Whether it writes data to a socket, or to the pipe that takes its place."""
        # Unbuffered Python makes a system call even for an empty string.
        if self.result == "0":
            return False
        targets = (_target(arg) for arg in self.arguments if arg[0].isdigit())
        return self.name in _SENDS and any(
            target.startswith("socket:") or target.endswith(f"/{STDOUT_PIPE}") for target in targets
        )


def parse(trace: str) -> list[Call]:
    """List the calls in the order in which they take effect. Interrupted calls come last."""
    calls: dict[int, Call] = {}
    waiting: dict[int, tuple[int, str, str]] = {}
    lines = trace.split("\n")
    for number, line in enumerate(lines):
        if not (match := _LINE.fullmatch(line)):
            continue
        thread = int(match[1])
        if match[3]:
            began = number
            name = match[3]
            text = match[4]
        elif thread in waiting:
            began, name, text = waiting.pop(thread)
            text += match[2]
        else:
            continue
        # The last line has no line break if strace was killed while the call was running.
        is_complete = number < len(lines) - 1 and not text.endswith(_UNFINISHED)
        ended = _RESULT.fullmatch(text) if is_complete else None
        if not ended or ended[2] in ("?", "? <unavailable>"):
            waiting[thread] = began, name, (ended[1] if ended else text).removesuffix(_UNFINISHED)
            continue
        call = Call(thread, name, _split(ended[1]), ended[2])
        # A fork, a close or a send is ordered by its start, because other threads and processes
        # can see its effect before strace reports that it returned.
        calls[began if name in (*_FORKS, "close") or call.is_send else number] = call
    for thread, (began, name, text) in waiting.items():
        call = Call(thread, name, _split(text), "")
        calls[began if call.is_send else len(lines) + began] = call
    return [calls[number] for number in sorted(calls)]


@dataclass
class _OpenFile:
    """An open file description, which ``dup`` and ``fork`` share."""

    inode: Inode
    appends: bool
    syncs: bool
    offset: int = 0


@dataclass
class _Process:
    directory: str
    files: dict[int, _OpenFile] = field(default_factory=dict)

    def paths(self, call: Call) -> list[str]:
        """Return the absolute path for each string argument of a call."""
        paths = []
        start = self.directory
        for argument in call.arguments:
            if _STRING.match(argument):
                paths.append(posixpath.normpath(posixpath.join(start, _name(_data([argument])))))
            start = _target(argument) or self.directory
        return paths


class SystemCallReplay:
    """The effect of a program's calls. ``directory`` is its first working directory.

    ``disk`` has the files that exist when the program starts. By default, there are none.

    Attributes:
        in_doubt: the paths that an interrupted call may or may not have changed.

    Raises:
        Unobservable: the calls do not show what the program wrote.
    """

    def __init__(
        self, calls: Iterable[Call], directory: str, disk: FileSystem | None = None
    ) -> None:
        self.disk = disk or FileSystem()
        self.in_doubt: set[str] = set()
        self._shared: set[Inode] = set()
        self._threads: dict[int, _Process] = {}
        for call in calls:
            process = self._threads.setdefault(call.thread, _Process(directory))
            if call.result:
                if (result := _number(call.result)) >= 0:
                    self._apply(call, process, result)
            elif call.name in (*_OPENS, *_NAME_CHANGES, "truncate"):
                self.in_doubt.update(process.paths(call))
            elif call.name in (*_WRITES, *_RESIZES):
                self.in_doubt.update(map(_target, call.arguments[:1]))

    def _apply(self, call: Call, process: _Process, result: int) -> None:
        name = call.name
        arguments = call.arguments
        if name in _FORKS:
            is_thread = any("CLONE_FILES" in arg for arg in arguments)
            copy = _Process(process.directory, dict(process.files))
            self._threads[result] = process if is_thread else copy
        elif name in _OPENS:
            process.files[result] = self._open(call)
        elif name in _NAME_CHANGES:
            self._change_names(call, process)
        elif name in _SYNCS:
            self._sync(call, process)
        elif name == "truncate":
            self.disk.find(process.paths(call)[0]).resize(_number(arguments[1]))
        elif name in ("chdir", "fchdir"):
            process.directory = _target(arguments[0]) or process.paths(call)[0]
        elif name == "io_submit":
            raise Unobservable("the program uses Linux AIO, whose writes strace cannot follow")
        elif name == "mmap":
            if "MAP_SHARED" in arguments[3] and (file := process.files.get(_number(arguments[4]))):
                self._shared.add(file.inode)
                file.inode.is_mapped |= "PROT_WRITE" in arguments[2]
        else:
            self._use_descriptor(call, process.files, result)

    def _open(self, call: Call) -> _OpenFile:
        flags = "|".join(arg for arg in call.arguments if '"' not in arg and "<" not in arg)
        if call.name == "creat":
            flags = "O_CREAT|O_TRUNC"
        path = _target(call.result)
        if "O_TMPFILE" in flags or not path.startswith("/"):
            inode = Inode()
        else:
            inode = self.disk.create(path) if "O_CREAT" in flags else self.disk.find(path)
        if "O_TRUNC" in flags:
            inode.resize(0)
        return _OpenFile(inode, "O_APPEND" in flags, "O_SYNC" in flags or "O_DSYNC" in flags)

    def _change_names(self, call: Call, process: _Process) -> None:
        paths = process.paths(call)
        if call.name.startswith("mkdir"):
            self.disk.create(paths[0], is_directory=True)
        elif call.name.startswith("rename"):
            self.disk.rename(*paths, exchange=call.arguments[-1] == "RENAME_EXCHANGE")
        elif call.name.startswith("link"):
            # A file from O_TMPFILE has no path, so it is linked by its descriptor.
            by_proc = re.fullmatch(r"/proc/[^/]+/fd/(\d+)", paths[0])
            by_flag = call.arguments[0] if call.arguments[1] == '""' else ""
            file = process.files.get(_number(by_proc[1] if by_proc else by_flag))
            self.disk.link(file.inode if file else self.disk.find(paths[0]), paths[1])
        else:
            self.disk.delete(paths[0])

    def _sync(self, call: Call, process: _Process) -> None:
        if call.name in ("sync", "syncfs"):
            self.disk.sync_all()
        elif call.name == "msync":
            # Memory addresses are not tracked, so assume that msync syncs every shared mapping.
            for inode in self._shared if "MS_SYNC" in call.arguments[2] else ():
                self.disk.sync(inode)
        elif file := process.files.get(_number(call.arguments[0])):
            self.disk.sync(file.inode)
        elif (path := _target(call.arguments[0])).startswith("/"):
            # The trace shows no open for this descriptor. It may have come through a Unix socket.
            self.disk.sync(self.disk.find(path))

    def _use_descriptor(self, call: Call, files: dict[int, _OpenFile], result: int) -> None:
        name = call.name
        arguments = call.arguments
        file = files.get(descriptor := _number(arguments[0]))
        if name.startswith("dup") or (name == "fcntl" and "F_DUPFD" in arguments[1]):
            files.pop(result, None)
            files.update({result: file} if file else {})
        elif file is None:
            return
        elif name == "close":
            del files[descriptor]
        elif name in READS:
            file.offset += result
        elif name == "lseek":
            file.offset = result
        elif name == "fcntl" and arguments[1] == "F_SETFL":
            file.appends = "O_APPEND" in arguments[2]
        elif name == "ftruncate":
            file.inode.resize(_number(arguments[1]))
        elif name == "fallocate" and arguments[1] == "0":
            end = _number(arguments[2]) + _number(arguments[3])
            file.inode.resize(max(end, len(file.inode.content)))
        elif name in _WRITES and _target(arguments[0]).startswith("/"):
            self._write(call, file, result)

    def _write(self, call: Call, file: _OpenFile, size_bytes: int) -> None:
        arguments = list(call.arguments)
        flags = arguments.pop() if call.name == "pwritev2" else ""
        explicit_offset = _number(arguments[-1]) if call.name.startswith("p") else -1
        offset = file.offset if explicit_offset < 0 else explicit_offset
        if file.appends or "RWF_APPEND" in flags:
            offset = len(file.inode.content)
        file.inode.write(offset, _data(arguments[1:])[:size_bytes].ljust(size_bytes, b"\0"))
        if explicit_offset < 0:
            file.offset = offset + size_bytes
        if file.syncs or "SYNC" in flags:
            self.disk.sync(file.inode)


def _split(arguments: str) -> list[str]:
    return [match[1] for match in _ARGUMENT.finditer(arguments)]


def _number(argument: str) -> int:
    """Return the number at the start of an argument, or -1 if there is none."""
    match = _NUMBER.match(argument)
    return int(match[0], 16 if "x" in match[0] else 10) if match else -1


def _target(argument: str) -> str:
    match = None if _STRING.match(argument) else _TARGET.search(argument)
    return _name(_unescape(match[1])) if match else ""


def _data(arguments: Sequence[str]) -> bytes:
    return b"".join(_unescape(text) for arg in arguments for text in _STRING.findall(arg))


def _unescape(text: str) -> bytes:
    return text.encode("latin-1").decode("unicode_escape").encode("latin-1")


def _name(path: bytes) -> str:
    return path.decode(errors="surrogateescape")
