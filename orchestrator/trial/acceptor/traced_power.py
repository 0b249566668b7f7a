"""Simulated power loss for a program that runs under ``strace``.

The program's system calls are replayed on a model of the file system, and the state directory
is then set to what the model says is durable. The model is first compared with the real files,
so that a write that the trace does not show never counts against the program.
"""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Final

from orchestrator.trial.acceptor import power_loss
from orchestrator.trial.acceptor.file_system import (
    FILE_LIMIT_BYTES,
    DirectoryContents,
    FileSystem,
    Unobservable,
)
from orchestrator.trial.acceptor.system_calls import READS, TRACED, SystemCallReplay, parse

_TRACE_LIMIT_BYTES: Final = 64 << 20
_STRING_LIMIT_BYTES: Final = 16 << 20


def tracing(folder: Path) -> list[str]:
    """Return a command prefix that records a program's calls. ``folder`` holds its state."""
    return [
        *("strace", "-f", "-y", "-qq", "--seccomp-bpf", "--signal=none"),
        *("-s", str(_STRING_LIMIT_BYTES), "-o", str(_trace_of(folder))),
        # The question mark skips a call that this architecture lacks.
        "--trace=" + ",".join(f"?{name}" for name in sorted(TRACED)),
        "--raw=" + ",".join(READS),
        # io_uring hides writes. Runtimes such as Node.js use ordinary calls when it is missing.
        "--inject=io_uring_setup:error=ENOSYS",
        "--",
    ]


def works() -> bool:
    """Return whether ``strace`` is installed, is permitted to trace, and has parsable output."""
    with tempfile.TemporaryDirectory() as place:
        folder = Path(place).resolve() / "state"
        folder.mkdir()
        argv = [*tracing(folder), "sh", "-c", 'echo unsynced > "$0"', str(folder / "file")]
        try:
            subprocess.run(argv, capture_output=True, check=False)
            return lose(folder) == ["file"]
        except OSError, Unobservable:
            return False


def why_it_stopped(folder: Path) -> str:
    """Return the reason to report if the traced program failed before the power loss."""
    trace = _trace_of(folder)
    if trace.exists() and b" io_uring_setup(" in trace.read_bytes():
        return "the program did not work without io_uring, whose writes strace cannot see"
    return "the program did not work under strace"


def lose(
    folder: Path, *, directory: Path | None = None, existing: DirectoryContents | None = None
) -> list[str]:
    """Undo the killed program's unsynced changes, and return the names of the affected files.

    The simulated power loss happens at the program's last write to a socket. The program was
    killed after it had replied, so that write cannot precede the reply, and everything that was
    synced before the reply survives. A sync after that write is undone, even if it finished
    before the program was killed.

    Args:
        directory: the working directory in which the program started, if it is not ours.
        existing: the :func:`contents` of ``folder`` when the program started, if it was not empty.

    Raises:
        Unobservable: the trace does not explain the files' content. No file is changed then.
    """
    trace = _trace_of(folder)
    if trace.stat().st_size > _TRACE_LIMIT_BYTES:
        raise Unobservable(f"the program's trace is larger than {_TRACE_LIMIT_BYTES >> 20} MiB")
    calls = parse(trace.read_text("latin-1"))
    real = contents(folder)
    if all(content is None for content in real.values()):
        place = "its working directory" if directory == folder else "PAXOS_STATE_DIR"
        raise Unobservable(f"the program wrote no file in {place}")

    def replay(end: int) -> SystemCallReplay:
        disk = FileSystem.holding(str(folder), existing or {})
        return SystemCallReplay(calls[:end], str(directory or Path.cwd()), disk)

    _check_model_matches_files(replay(len(calls)), folder, real)
    end = max((n for n, call in enumerate(calls) if call.is_send), default=len(calls))
    disk = replay(end).disk
    durable = disk.after_power_loss(str(folder))
    _restore(folder, real, durable)
    return sorted(
        name
        for name, inode in disk.below(str(folder)).items()
        if not inode.is_directory and (inode.is_mapped or durable.get(name) != bytes(inode.content))
    )


def _trace_of(folder: Path) -> Path:
    # The supervisor limits the size of the parent directory, and removes it with the node.
    return folder.with_name("trace")


def contents(folder: Path) -> DirectoryContents:
    """Read the files and directories below a directory.

    Raises:
        Unobservable: they are too large, or include a symbolic link.
    """
    subdirectories: DirectoryContents = {}
    for place, directories, names in os.walk(folder):
        if any(Path(place, name).is_symlink() for name in (*directories, *names)):
            raise Unobservable("the state directory contains a symbolic link")
        subdirectories |= {str(Path(place, name).relative_to(folder)): None for name in directories}
    files = power_loss.files(folder)
    if sum(path.stat().st_size for path in files) > FILE_LIMIT_BYTES:
        raise Unobservable(f"the state directory is larger than {FILE_LIMIT_BYTES >> 20} MiB")
    return subdirectories | {str(path.relative_to(folder)): path.read_bytes() for path in files}


def _check_model_matches_files(
    replay: SystemCallReplay, folder: Path, real: DirectoryContents
) -> None:
    """Raise ``Unobservable`` unless the replay accounts for everything that may be durable."""
    model = replay.disk.below(str(folder))
    for name in sorted({*model, *real}):
        inode = model.get(name)
        content = real.get(name)
        if inode and inode.is_synced_after_mmap:
            raise Unobservable(f"{name!r} is written through mmap, which strace cannot see")
        if replay.in_doubt.intersection(map(str, (folder / name, *(folder / name).parents))):
            # The kill interrupted a call on this path, so the trace does not show its result.
            continue
        if inode is None or name not in real:
            is_explained = False
        elif content is None:
            is_explained = inode.is_directory
        elif inode.synced is None:
            # The file was never synced, so the power loss discards its content. Compare only the
            # length, because the trace may show concurrent writes in another order.
            is_explained = inode.is_mapped or len(content) == len(inode.content)
        else:
            is_explained = inode.is_mapped or content == inode.content
        if not is_explained:
            raise Unobservable(f"the traced system calls do not explain the content of {name!r}")


def _restore(folder: Path, real: DirectoryContents, durable: DirectoryContents) -> None:
    """Change the files in ``folder`` from ``real`` to ``durable``."""
    # The default 0 stands for a missing name, because None already stands for a directory.
    changed = {name for name in {*real, *durable} if real.get(name, 0) != durable.get(name, 0)}
    for name in sorted(changed & set(real), reverse=True):
        if real[name] is None:
            shutil.rmtree(folder / name)
        else:
            # Writing in place would also change the file's other hard links.
            (folder / name).unlink()
    for name in sorted(changed & set(durable)):
        if (content := durable[name]) is None:
            (folder / name).mkdir(0o700)
        else:
            (folder / name).touch(0o600)
            (folder / name).write_bytes(content)
