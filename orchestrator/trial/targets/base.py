"""A stranger's program, as the parts of a trial see it: nodes that start, answer and are killed."""

import contextlib
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final, Protocol

import grpc

from node.wire import paxos_pb2, paxos_pb2_grpc
from orchestrator.utils.errors import LabError

MEMBERS: Final = ("n1", "n2", "n3")
MECHANISMS: Final = {"local": "signal", "docker": "docker"}
"""The log's word for what ends and pauses the nodes of a world."""
CHANNEL_OPTIONS: Final = (
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
    ("grpc.enable_retries", 0),
)

_LOOK_S: Final = 0.02
_ASK_LIMIT_S: Final = 2.0
_SILENCE: Final = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)
"""How a call ends that the program has not answered."""


class Trouble(LabError):
    """A program cannot be tried any further: a sentence, and the end of what it printed."""

    def __init__(self, sentence: str, output: str = "") -> None:
        super().__init__(sentence)
        self.output = output


class TimeIsUp(Trouble):
    """It is slow or it hangs; nobody can tell which, so this accuses nobody."""


class ProgramNode(Protocol):
    """One node, through all its starts: address and disk stay the same. For any thread."""

    name: str
    address: str
    """Where the lab reaches it, ``host:port``; known before its first start."""

    @property
    def state_dir(self) -> Path | None:
        """Its disk, where that is a folder that the lab can read and write."""

    def start(self, acceptors: Mapping[str, str] | None = None) -> None:
        """Start it, and don't wait: :meth:`await_ready` does.

        Args:
            acceptors: where it reaches each member, itself included. Without them it is
                one of :data:`MEMBERS`, and the others never answer.
        """

    def kill(self) -> None:
        """SIGKILL for it and all that it started; they are gone when this returns."""

    def stop(self) -> None:
        """SIGTERM, and don't wait."""

    def pause(self) -> None:
        """SIGSTOP."""

    def resume(self) -> None:
        """SIGCONT."""

    def ended(self) -> str | None:
        """Why it does not run, as ``ended with exit code 1``; None while it does."""

    def output(self) -> str:
        """The last rows that it printed, fit for a terminal."""

    def await_ready(self, deadline: float) -> None:
        """Wait until a call gets any answer; an open port is not enough.

        Raises:
            Trouble: it has ended.
            TimeIsUp: ``time.monotonic()`` has passed the deadline.
        """
        while not _answers(self.address):
            if why := self.ended():
                raise Trouble(f"{self.name} {why} before it answered a call.", self.output())
            if time.monotonic() > deadline:
                late = f"The time was up before {self.name} answered a call at PAXOS_LISTEN."
                raise TimeIsUp(late, self.output())
            time.sleep(_LOOK_S)

    def await_end(self, limit_s: float) -> str | None:
        """As :meth:`ended`, once it has, or the time is up."""
        deadline = time.monotonic() + limit_s
        while not (why := self.ended()) and time.monotonic() < deadline:
            time.sleep(_LOOK_S)
        return why


class Program(Protocol):
    """What nodes are made of."""

    @property
    def world(self) -> str:
        """Where they run: ``local`` or ``docker``."""

    def node(self, name: str = "n1") -> contextlib.AbstractContextManager[ProgramNode]:
        """A node with an empty disk, not started; nothing of it outlives the block."""


def contract(
    name: str, listen: str, state_dir: str, acceptors: Mapping[str, str]
) -> dict[str, str]:
    """All that a node is told."""
    return {
        "PAXOS_NODE": name,
        "PAXOS_MEMBERS": ",".join(acceptors),
        "PAXOS_LISTEN": listen,
        "PAXOS_STATE_DIR": state_dir,
        "PAXOS_ACCEPTORS": ",".join(f"{member}={at}" for member, at in acceptors.items()),
    }


@contextlib.contextmanager
def connected(address: str) -> Iterator[paxos_pb2_grpc.PaxosStub]:
    """A stub for one start of a node: it shares no failed connection with an earlier one."""
    with grpc.insecure_channel(address, CHANNEL_OPTIONS) as channel:
        yield paxos_pb2_grpc.PaxosStub(channel)


def _answers(address: str) -> bool:
    with connected(address) as stub:
        try:
            stub.Status(paxos_pb2.StatusRequest(instance=1), timeout=_ASK_LIMIT_S)
        except grpc.RpcError as error:
            return error.code() not in _SILENCE
    return True
