"""The interface to the implementation under test: nodes that can be started, called and killed."""

import contextlib
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final, Protocol, Self

import grpc

from node.wire import paxos_pb2, paxos_pb2_grpc
from orchestrator.utils.errors import LabError
from paxos.worlds import WorldName

MEMBERS: Final = ("n1", "n2", "n3")
MECHANISMS: Final = {WorldName.LOCAL: "signal", WorldName.DOCKER: "docker"}
"""How nodes are killed and paused in each world. The log records it in the ``mechanism`` field."""
CHANNEL_OPTIONS: Final = (
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
    ("grpc.enable_retries", 0),
)

_POLL_S: Final = 0.02
_ASK_LIMIT_S: Final = 2.0
_SILENCE: Final = (
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.CANCELLED,
)
"""The gRPC status codes which mean that the program did not reply."""


class TrialError(LabError):
    """An error that stops a test of the user's program, with an excerpt of the program's output."""

    ends_trial = False
    """Whether to skip the remaining tests, whatever the outcome of the current test."""

    def __init__(self, sentence: str, output: str = "") -> None:
        super().__init__(sentence)
        self.output = output


class TimeIsUp(TrialError):
    """A timeout. It is not a failure, because the program may only be slow rather than stuck."""


class ExitText(str):
    """The text that ``ProgramNode.ended`` returns for a node that exited by itself."""

    __slots__ = ("code",)
    code: int

    @classmethod
    def of(cls, code: int) -> Self:
        """Describe an exit with this code."""
        text = cls(f"ended with exit code {code}")
        text.code = code
        return text


class ProgramNode(Protocol):
    """One node under test. Its address and disk stay the same across restarts. Thread-safe."""

    name: str
    address: str
    """The node's ``host:port``, which is known before its first start."""

    @property
    def state_dir(self) -> Path | None:
        """The state directory, or ``None`` if Paxos Lab cannot read and write it."""

    def start(self, acceptors: Mapping[str, str] | None = None) -> None:
        """Start the node without waiting for it. Use :meth:`await_ready` to wait.

        Args:
            acceptors: the address of each cluster member, including this node. If it is omitted,
                the node runs alone: it is given :data:`MEMBERS`, but cannot reach the others.
        """

    def kill(self) -> None:
        """Send SIGKILL to the node and all its descendants, and wait until they have exited."""

    def stop(self) -> None:
        """Send SIGTERM without waiting."""

    def pause(self) -> None:
        """Send SIGSTOP."""

    def resume(self) -> None:
        """Send SIGCONT."""

    def ended(self) -> str | None:
        """Return ``None`` while the node runs, and then a text like ``ended with exit code 1``."""

    def output(self) -> str:
        """Return the first and last lines of the node's output, made safe for a terminal."""

    def await_ready(self, deadline: float) -> None:
        """Wait until the node replies to a gRPC call. An open port is not enough.

        Raises:
            TrialError: the node has exited.
            TimeIsUp: ``time.monotonic()`` has passed the deadline.
        """
        while not _answers(self.address):
            if why := self.ended():
                raise TrialError(f"{self.name} {why} before it answered a call.", self.output())
            if time.monotonic() > deadline:
                late = f"The time limit expired before {self.name} answered a call at PAXOS_LISTEN."
                raise TimeIsUp(late, self.output())
            time.sleep(_POLL_S)

    def await_end(self, limit_s: float) -> str | None:
        """Wait up to ``limit_s`` for the node to exit, and return :meth:`ended`."""
        deadline = time.monotonic() + limit_s
        while not (why := self.ended()) and time.monotonic() < deadline:
            time.sleep(_POLL_S)
        return why


class Program(Protocol):
    """The implementation under test, as a factory for nodes."""

    @property
    def world(self) -> WorldName:
        """Where the nodes run: ``local`` or ``docker``."""

    def node(self, name: str = "n1") -> contextlib.AbstractContextManager[ProgramNode]:
        """Create an unstarted node with an empty disk, and remove it when the block ends."""


def contract(
    name: str, listen: str, state_dir: str, acceptors: Mapping[str, str]
) -> dict[str, str]:
    """Return the environment variables that configure a node under test."""
    return {
        "PAXOS_NODE": name,
        "PAXOS_MEMBERS": ",".join(acceptors),
        "PAXOS_LISTEN": listen,
        "PAXOS_STATE_DIR": state_dir,
        "PAXOS_ACCEPTORS": ",".join(f"{member}={address}" for member, address in acceptors.items()),
    }


@contextlib.contextmanager
def connected(address: str) -> Iterator[paxos_pb2_grpc.PaxosStub]:
    """Open a stub on a new connection, because an old one may have failed when the node died."""
    with grpc.insecure_channel(address, CHANNEL_OPTIONS) as channel:
        yield paxos_pb2_grpc.PaxosStub(channel)


def _answers(address: str) -> bool:
    with connected(address) as stub:
        try:
            stub.Status(paxos_pb2.StatusRequest(instance=1), timeout=_ASK_LIMIT_S)
        except grpc.RpcError as error:
            return error.code() not in _SILENCE
    return True
