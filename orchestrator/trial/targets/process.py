"""The implementation under test as a command. Each node is a supervised process group."""

import contextlib
import json
import os
import select
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from orchestrator.backends.local.cluster import free_ports
from orchestrator.trial.output import Buffer, Excerpt
from orchestrator.trial.targets import supervisor
from orchestrator.trial.targets.base import MEMBERS, ExitText, ProgramNode, TrialError, contract
from orchestrator.utils.signals import undisturbed
from paxos.worlds import WorldName

_DRAIN_PAUSE_S: Final = 0.005


@dataclass(frozen=True)
class LocalProgram:
    """A program that is started with the command ``words`` in the current directory."""

    world = WorldName.LOCAL

    words: Sequence[str]
    environment: Mapping[str, str] = field(default_factory=dict)
    disk_limit_bytes: int = 1 << 30
    process_limit_count: int = 200
    inherits_environment: bool = True

    @contextlib.contextmanager
    def node(self, name: str = "n1") -> Iterator[Processes]:
        with contextlib.ExitStack() as stack:
            with undisturbed():
                addresses = (f"127.0.0.1:{port}" for port in free_ports(stack))
                default_addresses = {member: next(addresses) for member in sorted({*MEMBERS, name})}
                node = stack.enter_context(
                    contextlib.closing(Processes(self, name, default_addresses))
                )
            yield node


class Processes(ProgramNode):
    """A node that runs as local processes."""

    def __init__(
        self, command: LocalProgram, name: str, default_addresses: Mapping[str, str]
    ) -> None:
        self.command = command
        self.name = name
        self.address = default_addresses[name]
        self._default_addresses = default_addresses
        folder = Path(tempfile.mkdtemp(prefix="paxos-try-")).resolve()
        self._folder = folder
        self.state_dir.mkdir()
        # Give it its own TMPDIR, so that files left by a kill are removed with the node.
        self._temporary = folder / "tmp"
        self._temporary.mkdir()
        self._group = 0
        self._lock = threading.Lock()
        self._pipe = _OutputPipe()
        limits = str(command.disk_limit_bytes), str(command.process_limit_count)
        self._supervisor = subprocess.Popen(
            [sys.executable, "-I", "-S", supervisor.__file__, str(folder), *limits],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._pipe.inlet,
            start_new_session=True,
        )

    @property
    def state_dir(self) -> Path:
        return self._folder / "state"

    def start(self, acceptors: Mapping[str, str] | None = None, before: Sequence[str] = ()) -> None:
        """Start the node without waiting. ``before`` is a command prefix, such as ``strace``."""
        environment = {
            "PYTHONUNBUFFERED": "1",
            **(os.environ if self.command.inherits_environment else {}),
            **self.command.environment,
            "TMPDIR": str(self._temporary),
            **contract(
                self.name, self.address, str(self.state_dir), acceptors or self._default_addresses
            ),
        }
        if why := self._request("start", [*before, *self.command.words], environment):
            raise TrialError(f"{self.name} {why}.")

    def kill(self) -> None:
        # Signal the group directly first: the supervisor is too slow to kill right after a reply.
        if group := self._group:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(group, signal.SIGKILL)
        self._request("kill")

    def stop(self) -> None:
        self._request("signal", signal.SIGTERM)

    def pause(self) -> None:
        self._request("signal", signal.SIGSTOP)

    def resume(self) -> None:
        self._request("signal", signal.SIGCONT)

    def ended(self) -> str | None:
        return self._request("look")

    def output(self) -> str:
        return Excerpt.of(self._pipe.read())

    def close(self) -> None:
        """Kill the node and remove its state directory."""
        with undisturbed(), self._lock:
            self._group = 0
            self._supervisor.communicate()
            self._pipe.close()

    def _request(self, *message: object) -> str | None:
        requests = self._supervisor.stdin
        answers = self._supervisor.stdout
        assert requests is not None
        assert answers is not None
        ended: int | str | None
        with undisturbed(), self._lock:
            try:
                requests.write(json.dumps(message).encode() + b"\n")
                requests.flush()
                self._group, ended = json.loads(answers.readline())
            except (OSError, ValueError) as error:
                raise TrialError(
                    f"The supervisor process of {self.name} exited unexpectedly."
                ) from error
        return ExitText.of(ended) if isinstance(ended, int) else ended


class _OutputPipe:
    """A pipe that keeps the first and the last bytes written to it."""

    def __init__(self) -> None:
        self._outlet, self.inlet = os.pipe()
        os.set_blocking(self._outlet, False)
        self._buffer = Buffer()
        self._lock = threading.Lock()
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._drain, daemon=True)
        self._thread.start()

    def read(self) -> bytes:
        self._collect()
        with self._lock:
            return self._buffer.read()

    def close(self) -> None:
        self._collect()
        self._closed.set()
        os.close(self.inlet)
        self._thread.join()
        os.close(self._outlet)

    def _collect(self) -> None:
        with self._lock, contextlib.suppress(BlockingIOError):
            if not self._closed.is_set():
                self._buffer.add(os.read(self._outlet, 1 << 20))

    def _drain(self) -> None:
        poller = select.poll()
        poller.register(self._outlet, select.POLLIN)
        # Pause between reads, so that endless output cannot use up this process's CPU time.
        while not self._closed.wait(_DRAIN_PAUSE_S):
            poller.poll(1000)
            self._collect()
