"""One node of the store under test: a supervised process with a pipe for stdin and for stdout."""

import fcntl
import os
import re
import shutil
import struct
import termios
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from orchestrator.trial.acceptor import traced_power
from orchestrator.trial.acceptor.file_system import DirectoryContents
from orchestrator.trial.acceptor.system_calls import STDOUT_PIPE
from orchestrator.trial.kv.protocol import Message, Reader, quoted
from orchestrator.trial.output import Excerpt
from orchestrator.trial.targets.base import TrialError
from orchestrator.trial.targets.process import LocalProgram, Processes

INPUT_LIMIT_BYTES: Final = 16 << 20
"""How much may wait for a node to read it. Further messages are lost, as in a network."""
_INIT_S: Final = 1.0
_READ_BYTES: Final = 1 << 16
_REDIRECT: Final = 'cd "$1" && exec <"$2" >"$3" && shift 3 && exec "$@"'
_DATA_OPTION: Final = re.compile(
    r"--?(\w+[-_.])?(data|database|db|disk|log|persist|persistence|snapshot|state|storage|store|wal)"
    r"s?[-_.]?(dir|directory|folder|path|root)?",
    re.IGNORECASE,
)
_DIRECTORY_OPTION: Final = re.compile(r"--?(d|dir|directory|work-?dir)")
_PYTHON: Final = re.compile(r"(python|pypy)[\d.]*t?")
_MODULE_OPTIONS: Final = re.compile(r"(-[WX] ?\S+ |-[A-Za-z]+ )*?-[bBdOqsSuv]*m")
_SHEBANG_LIMIT_BYTES: Final = 512
# Unlike Path, os.path accepts any word, even one that is too long for a file name.
_is_file: Final = os.path.isfile
_is_directory: Final = os.path.isdir


def absolute(argv: Sequence[str]) -> list[str]:
    """Make the paths in a command absolute, because each node starts in its own directory.

    A data directory stays as it is, so that each node gets its own. So does a bare word that names
    a directory: it may be a subcommand or a module.

    Raises:
        TrialError: the program or its interpreter does not exist or is not executable.
    """
    if not (program := shutil.which(argv[0])):
        why = "is not executable" if Path(argv[0]).is_file() else "was not found"
        raise TrialError(f"The program {argv[0]!r} {why}. Check the command after --.")
    _check_interpreter(program)
    words = [str(Path(program).absolute())]
    relative = _data_directories(argv)
    for index, word in enumerate(argv[1:], 1):
        is_path = _is_file(word) or (("/" in word or word == ".") and _is_directory(word))
        words.append(str(Path(word).absolute()) if is_path and index not in relative else word)
    return words


def _data_directories(argv: Sequence[str]) -> dict[int, str]:
    """Return, by position, the relative directories that follow an option like ``--data-dir``."""
    directories = {}
    for index, word in enumerate(argv[2:], 2):
        option = argv[index - 1]
        # Before the program's file, `--dir` belongs to a launcher, as in `pnpm --dir . start`.
        is_data = _DATA_OPTION.fullmatch(option) or (
            _DIRECTORY_OPTION.fullmatch(option) and any(map(_is_file, argv[:index]))
        )
        is_inside = not Path(word).is_absolute() and ".." not in Path(word).parts
        if is_data and is_inside and _is_directory(word):
            directories[index] = word
    return directories


def _environment_for(argv: Sequence[str]) -> dict[str, str]:
    """Return the variables with which ``python -m`` finds a module in the current directory."""
    for index, word in enumerate(argv, 1):
        if _PYTHON.fullmatch(Path(word).name) and _MODULE_OPTIONS.match(" ".join(argv[index:])):
            paths = filter(None, (str(Path.cwd()), os.environ.get("PYTHONPATH")))
            return {"PYTHONPATH": os.pathsep.join(paths)}
    return {}


def _check_interpreter(program: str) -> None:
    """Reject a script whose interpreter is missing. The shell would call the script not found."""
    line = b""
    with suppress(OSError), Path(program).open("rb") as file:
        line = file.readline(_SHEBANG_LIMIT_BYTES)
    words = re.findall(r"[^ \t\n]+", os.fsdecode(line[2:]))
    if not line.startswith(b"#!") or not words:
        return
    name, *arguments = words
    is_found = Path(name).is_absolute() and shutil.which(name)
    if is_found and Path(name).name == "env" and len(arguments) == 1 and arguments[0][0] != "-":
        name = arguments[0]
        is_found = shutil.which(arguments[0])
    if is_found:
        return
    if name.endswith("\r"):
        raise TrialError(
            f"The #! line of {program!r} ends with CRLF. Save it with LF line endings."
        )
    raise TrialError(
        f"The interpreter `{quoted(name)}` in the #! line of {program!r} was not found. Install "
        "it, write its absolute path in that line, or name it in the command after --."
    )


class Node:
    """A node whose input and output never block the caller.

    Attributes:
        is_ready: whether the node has answered ``init``.
        stdout: the descriptor from which to read, or -1 if the node does not run.
    """

    def __init__(self, program: LocalProgram, name: str, numbers: Iterator[int]) -> None:
        self.name = name
        environment = {**_environment_for(program.words), **program.environment}
        self.process = Processes(replace(program, environment=environment), name, {name: ""})
        # The program may count on these, because they exist where the user runs it.
        for directory in _data_directories(program.words).values():
            (self.process.state_dir / directory).mkdir(parents=True, exist_ok=True)
        self.is_ready = False
        self.stdout = -1
        self._stdin = -1
        self.reader = Reader(numbers)
        self._numbers = numbers
        self._waiting = bytearray()
        self._written_bytes = 0
        self._read_bytes = 0
        self._last_read = 0.0
        self._init_read = 0.0
        self._files_at_start: DirectoryContents = {}

    @property
    def is_running(self) -> bool:
        """Whether the node was started, and has not been killed since."""
        return self.stdout >= 0

    @property
    def has_read(self) -> bool:
        """Whether the node has read any of its input since it started."""
        self.unread_s()
        return self._read_bytes > 0

    @property
    def stderr(self) -> bytes:
        """The node's output on stderr, from all its runs."""
        output = self.process.output()
        assert isinstance(output, Excerpt), "a local process keeps its complete output"
        return output.complete

    def start(self, init: bytes, *, traced: bool) -> None:
        """Start the node and send it ``init``. Only a ``traced`` node can lose power."""
        folder = self.process.state_dir
        pipes = folder.with_name("stdin.pipe"), folder.with_name(STDOUT_PIPE)
        for pipe in pipes:
            pipe.unlink(missing_ok=True)
            os.mkfifo(pipe, 0o600)
        # With both directions open, neither side has to wait for the other to open a pipe.
        self._stdin, self.stdout = (os.open(pipe, os.O_RDWR | os.O_NONBLOCK) for pipe in pipes)
        self.reader = Reader(self._numbers)
        self._written_bytes = os.write(self._stdin, init)
        self._read_bytes = 0
        self._last_read = time.monotonic()
        self._init_read = 0
        before = ["/bin/sh", "-c", _REDIRECT, "sh", str(folder), *map(str, pipes)]
        if traced:
            self._files_at_start = traced_power.contents(folder)
            before += traced_power.tracing(folder)
        self.process.start(before=before)

    def send(self, line: bytes) -> None:
        """Queue a message, unless the node is down or its queue is full."""
        if self.is_running and len(self._waiting) < INPUT_LIMIT_BYTES:
            self._waiting += line

    def flush(self) -> None:
        """Write as much of the queue as fits into the pipe."""
        if self._waiting and (self.is_ready or self._needs_its_peers()):
            with suppress(BlockingIOError):
                size_bytes = os.write(self._stdin, self._waiting)
                del self._waiting[:size_bytes]
                self._written_bytes += size_bytes

    def _needs_its_peers(self) -> bool:
        """Return whether the node has read ``init`` a while ago, and so may wait for a message.

        An earlier message could reach a program's handlers before it has finished ``init``.
        """
        if not self._init_read and self.has_read:
            self._init_read = time.monotonic()
        return 0 < self._init_read < time.monotonic() - _INIT_S

    def receive(self) -> Iterator[Message]:
        """Yield the messages that the node has printed, from a limited amount of its output."""
        with suppress(BlockingIOError):
            yield from self.reader.feed(os.read(self.stdout, _READ_BYTES))

    def unread_s(self) -> float:
        """Return for how long the node has read none of its input, as far as earlier calls saw."""
        [unread_bytes] = struct.unpack("i", fcntl.ioctl(self._stdin, termios.FIONREAD, bytes(4)))
        read_bytes = self._written_bytes - unread_bytes
        if not unread_bytes or read_bytes > self._read_bytes:
            self._read_bytes = read_bytes
            self._last_read = time.monotonic()
        return time.monotonic() - self._last_read if unread_bytes else 0

    def kill(self) -> None:
        """Kill the node's processes, and drop the messages in its pipes and its queue."""
        self.process.kill()
        self._close_pipes()

    def has_saved(self) -> bool:
        """Return whether a file in the node's directory has any content."""
        paths = self.process.state_dir.rglob("*")
        return any(_is_file(path) and path.stat().st_size for path in paths)

    def lose_power(self) -> list[str]:
        """Undo the killed node's unsynced writes, and return the names of the affected files.

        Raises:
            Unobservable: the trace does not show what the node wrote.
        """
        folder = self.process.state_dir
        return traced_power.lose(folder, directory=folder, existing=self._files_at_start)

    def close(self) -> None:
        """Kill the node and remove its directory."""
        self.process.close()
        self._close_pipes()

    def _close_pipes(self) -> None:
        pipes = (self._stdin, self.stdout)
        self._stdin = -1
        self.stdout = -1
        for pipe in pipes:
            if pipe >= 0:
                os.close(pipe)
        self._waiting.clear()
        self.is_ready = False
