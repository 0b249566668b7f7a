"""One node of the store under test: a supervised process with a pipe for stdin and for stdout."""

import fcntl
import os
import shutil
import struct
import termios
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from orchestrator.trial._kv.protocol import Message, Reader
from orchestrator.trial.acceptor import _traced_power
from orchestrator.trial.acceptor._file_system import Image
from orchestrator.trial.acceptor._system_calls import STDOUT_PIPE
from orchestrator.trial.targets.base import Trouble
from orchestrator.trial.targets.process import LocalProgram, Processes

INPUT_LIMIT_BYTES: Final = 16 << 20
"""How much may wait for a node to read it. Further messages are lost, as in a network."""
_READ_BYTES: Final = 1 << 16
_REDIRECT: Final = 'cd "$1" && exec <"$2" >"$3" && shift 3 && exec "$@"'


def absolute(argv: Sequence[str]) -> list[str]:
    """Make the paths in a command absolute, because each node starts in its own directory.

    A bare word that names a directory stays as it is: it may be a subcommand or a module.

    Raises:
        Trouble: the program does not exist or is not executable.
    """
    if not (program := shutil.which(argv[0])):
        why = "is not executable" if Path(argv[0]).is_file() else "was not found"
        raise Trouble(f"The program {argv[0]!r} {why}. Check the command after --.")

    def is_path(word: str) -> bool:
        # Unlike Path, os.path accepts any word, even one that is too long for a file name.
        return os.path.isfile(word) or (("/" in word or word == ".") and os.path.isdir(word))  # noqa: PTH112, PTH113

    arguments = [str(Path(word).absolute()) if is_path(word) else word for word in argv[1:]]
    return [str(Path(program).absolute()), *arguments]


class Node:
    """A node whose input and output never block the caller.

    Attributes:
        is_ready: whether the node has answered ``init``. Until then, it gets no other message.
        stdout: the descriptor from which to read, or -1 if the node does not run.
    """

    def __init__(self, program: LocalProgram, name: str, numbers: Iterator[int]) -> None:
        self.name = name
        self.process = Processes(program, name, {name: ""})
        self.is_ready = False
        self.stdout = self._stdin = -1
        self.reader = Reader(numbers)
        self._numbers = numbers
        self._waiting = bytearray()
        self._written_bytes = self._read_bytes = 0
        self._last_read = 0.0
        self._files_at_start: Image = {}

    @property
    def is_running(self) -> bool:
        """Whether the node was started, and has not been killed since."""
        return self.stdout >= 0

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
        self._written_bytes, self._read_bytes = os.write(self._stdin, init), 0
        self._last_read = time.monotonic()
        before = ["/bin/sh", "-c", _REDIRECT, "sh", str(folder), *map(str, pipes)]
        if traced:
            self._files_at_start = _traced_power.contents(folder)
            before += _traced_power.tracing(folder)
        self.process.start(before=before)

    def send(self, line: bytes) -> None:
        """Queue a message, unless the node is down or its queue is full."""
        if self.is_running and len(self._waiting) < INPUT_LIMIT_BYTES:
            self._waiting += line

    def flush(self) -> None:
        """Write as much of the queue as fits into the pipe."""
        if self.is_ready and self._waiting:
            with suppress(BlockingIOError):
                size_bytes = os.write(self._stdin, self._waiting)
                del self._waiting[:size_bytes]
                self._written_bytes += size_bytes

    def receive(self) -> Iterator[Message]:
        """Yield the messages that the node has printed, from a limited amount of its output."""
        with suppress(BlockingIOError):
            yield from self.reader.feed(os.read(self.stdout, _READ_BYTES))

    def unread_s(self) -> float:
        """Return for how long the node has read none of its input, as far as earlier calls saw."""
        [unread_bytes] = struct.unpack("i", fcntl.ioctl(self._stdin, termios.FIONREAD, bytes(4)))
        read_bytes = self._written_bytes - unread_bytes
        if not unread_bytes or read_bytes > self._read_bytes:
            self._read_bytes, self._last_read = read_bytes, time.monotonic()
        return time.monotonic() - self._last_read if unread_bytes else 0

    def kill(self) -> None:
        """Kill the node's processes, and drop the messages in its pipes and its queue."""
        self.process.kill()
        self._close_pipes()

    def lose_power(self) -> list[str]:
        """Undo the killed node's unsynced writes, and return the names of the affected files.

        Raises:
            Unobservable: the trace does not show what the node wrote.
        """
        folder = self.process.state_dir
        return _traced_power.lose(folder, directory=folder, existing=self._files_at_start)

    def close(self) -> None:
        """Kill the node and remove its directory."""
        self.process.close()
        self._close_pipes()

    def _close_pipes(self) -> None:
        pipes, self._stdin, self.stdout = (self._stdin, self.stdout), -1, -1
        for pipe in pipes:
            if pipe >= 0:
                os.close(pipe)
        self._waiting.clear()
        self.is_ready = False
