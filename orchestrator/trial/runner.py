"""A trial: parts that are played one after the other on a program, and share its time."""

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

import grpc

from node.wire import paxos_pb2 as pb
from orchestrator.trial.report import Outcome, Result
from orchestrator.trial.targets.base import Program, TimeIsUp, Trouble, connected

_PROBE_LIMIT_S: Final = 3.0
_SPARE: Final = 0.25
"""So much of the time is in no share: what can be left out must not use up what cannot."""


@dataclass(frozen=True)
class Trial:
    """What a part is given. Times are those of ``time.monotonic()``.

    Attributes:
        share_ends: from then on the part begins nothing that it can do without.
        deadline: the end of the whole trial: what must be done and is not, is out of time.
        serves: the calls that the program has, of Prepare, Accept, Propose and Learn.
    """

    program: Program
    share_ends: float
    deadline: float
    serves: frozenset[str] = frozenset()

    def has_time(self) -> bool:
        """Whether something is left of the part's share."""
        return time.monotonic() < self.share_ends

    def left_s(self) -> float:
        """Until the deadline.

        Raises:
            TimeIsUp: nothing is left.
        """
        if (left_s := self.deadline - time.monotonic()) <= 0:
            raise TimeIsUp("")
        return left_s


@dataclass(frozen=True)
class Part:
    """A row of the report.

    Attributes:
        name: as ``acceptor.sequences``. Courses rely on it: it never changes.
        play: may raise :class:`Trouble` and :class:`TimeIsUp`.
        share_s: its part of the time, which ``--time`` scales.
        needs: the calls without which it is not judged.
    """

    name: str
    play: Callable[[Trial], Result]
    share_s: float
    needs: frozenset[str] = frozenset()


def served(program: Program, deadline: float) -> frozenset[str]:
    """The calls that a program has: to the others it answers UNIMPLEMENTED by itself."""
    ballot = pb.Ballot(round=1, node_id=2)
    # Propose first: an acceptor that a Prepare ends could not say that it has none.
    requests = {
        "Propose": pb.ProposeRequest(instance=1, value=b"a", timeout_ms=1),
        "Learn": pb.LearnRequest(instance=1, source=2, ballot=ballot, value=b"a", acceptors=[1, 2]),
        "Prepare": pb.PrepareRequest(instance=1, source=2, ballot=ballot),
        "Accept": pb.AcceptRequest(instance=1, source=2, ballot=ballot, value=b"a"),
    }
    found = set(requests)
    with program.node() as node:
        node.start()
        node.await_ready(deadline)
        with connected(node.address) as stub:
            for call, request in requests.items():
                try:
                    getattr(stub, call)(request, timeout=_PROBE_LIMIT_S)
                except grpc.RpcError as error:
                    if error.code() is grpc.StatusCode.UNIMPLEMENTED:
                        found.remove(call)
        if lacking := sorted({"Prepare", "Accept"} - found):
            raise Trouble(
                f"The program does not implement {' and '.join(lacking)} of paxos.v1.Paxos.",
                node.output(),
            )
    return frozenset(found)


def play(
    program: Program, parts: Sequence[Part], serves: frozenset[str], deadline: float
) -> Iterator[tuple[str, Result]]:
    """Play the parts, up to the first that fails; time that one leaves goes to the others."""
    spare_s = (deadline - time.monotonic()) * _SPARE
    shares_s = sum(part.share_s for part in parts if part.needs <= serves)
    stopped = ""
    for part in parts:
        if lacking := sorted(part.needs - serves):
            result = Result(Outcome.NOT_JUDGED, f"needs {' and '.join(lacking)}")
        elif stopped:
            result = Result(Outcome.NOT_JUDGED, stopped)
        else:
            now = time.monotonic()
            share_ends = now + (deadline - spare_s - now) * part.share_s / shares_s
            shares_s -= part.share_s
            try:
                result = part.play(Trial(program, share_ends, deadline, serves))
            except Trouble as trouble:
                result = troubled(trouble)
            if result.outcome in (Outcome.BROKEN, Outcome.UNUSABLE):
                stopped = "an earlier part did not pass"
            elif result.outcome is Outcome.OUT_OF_TIME and time.monotonic() > deadline:
                stopped = "no time left"
        yield part.name, result


def troubled(trouble: Trouble) -> Result:
    """The result of a part that could not go on."""
    outcome = Outcome.OUT_OF_TIME if isinstance(trouble, TimeIsUp) else Outcome.UNUSABLE
    return Result(outcome, sentence=str(trouble), output=trouble.output)
