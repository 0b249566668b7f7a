"""The trial runner, which runs the tests (*parts*) in order and divides the time among them.

A trial is one run of the ``try`` command against a user's program.
"""

import contextlib
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

import grpc

from node.wire import paxos_pb2 as pb
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.targets.base import Program, TimeIsUp, TrialError, connected

_PROBE_TIMEOUT_S: Final = 3.0
_RESERVE_FRACTION: Final = 0.25
"""The fraction of time held in reserve, so that optional work cannot starve required work."""

Waiting = Callable[[str], contextlib.AbstractContextManager[object]]
"""A function that shows a text, such as the name of the running part, until its block ends."""


@dataclass(frozen=True)
class Trial:
    """The context that a part receives. Times are ``time.monotonic()`` values.

    Attributes:
        share_ends: the end of this part's share of the time. No optional work starts after it.
        deadline: the end of the trial. Required work that is unfinished by then has timed out.
        serves: which of Prepare, Accept, Propose and Learn the program implements.
        restarts: whether a node may be restarted. If not, a part leaves out every case that
            expects a node to remember something across a restart.
    """

    program: Program
    share_ends: float
    deadline: float
    serves: frozenset[str] = frozenset()
    restarts: bool = True

    def has_time(self) -> bool:
        """Return whether some of the part's share of the time remains."""
        return time.monotonic() < self.share_ends

    def left_s(self) -> float:
        """Return the seconds until the deadline.

        Raises:
            TimeIsUp: the deadline has passed.
        """
        if (left_s := self.deadline - time.monotonic()) <= 0:
            raise TimeIsUp("")
        return left_s


@dataclass(frozen=True)
class Part:
    """One test of a trial, which is one row of the report.

    Attributes:
        name: such as ``acceptor.sequences``. It never changes, because graders rely on it.
        play: runs the part. It may raise :class:`TrialError` or :class:`TimeIsUp`.
        share_s: the part's share of the time, which ``--time`` scales.
        needs: the RPCs that the program must implement for this part to be checked.
        needs_restarts: whether the part tests only durability.
    """

    name: str
    play: Callable[[Trial], PartResult]
    share_s: float
    needs: frozenset[str] = frozenset()
    needs_restarts: bool = False


def _why_skipped(part: Part, serves: frozenset[str], *, restarts: bool) -> str:
    """Return why a part cannot run, or an empty string if it can."""
    if lacking := sorted(part.needs - serves):
        return f"needs {' and '.join(lacking)}"
    return "skipped by --no-restarts" if part.needs_restarts and not restarts else ""


def served(program: Program, deadline: float) -> frozenset[str]:
    """Return the RPCs that a program implements. gRPC answers the others with UNIMPLEMENTED."""
    ballot = pb.Ballot(round=1, node_id=2)
    # Try Propose first, because a crash on Prepare would hide whether Propose is implemented.
    requests = {
        "Propose": pb.ProposeRequest(instance=1, value=b"a", timeout_ms=1),
        "Learn": pb.LearnRequest(instance=1, source=2, ballot=ballot, value=b"a", acceptors=[1, 2]),
        "Prepare": pb.PrepareRequest(instance=1, source=2, ballot=ballot),
        "Accept": pb.AcceptRequest(instance=1, source=2, ballot=ballot, value=b"a"),
    }
    implemented = set(requests)
    with program.node() as node:
        node.start()
        node.await_ready(deadline)
        with connected(node.address) as stub:
            for call, request in requests.items():
                try:
                    getattr(stub, call)(request, timeout=_PROBE_TIMEOUT_S)
                except grpc.RpcError as error:
                    if error.code() is grpc.StatusCode.UNIMPLEMENTED:
                        implemented.remove(call)
        if lacking := sorted({"Prepare", "Accept"} - implemented):
            raise TrialError(
                f"The program does not implement {' and '.join(lacking)} of paxos.v1.Paxos.",
                node.output(),
            )
    return frozenset(implemented)


def play(
    program: Program,
    parts: Sequence[Part],
    serves: frozenset[str],
    deadline: float,
    *,
    restarts: bool = True,
    keep_going: bool = False,
    waiting: Waiting = contextlib.nullcontext,
) -> Iterator[tuple[str, PartResult]]:
    """Run the parts until one fails. Time that a part does not use goes to the later parts.

    Args:
        keep_going: also run the parts after a failure or an error.
    """
    reserve_s = (deadline - time.monotonic()) * _RESERVE_FRACTION
    skipped = {part.name: _why_skipped(part, serves, restarts=restarts) for part in parts}
    shares_s = sum(part.share_s for part in parts if not skipped[part.name])
    stopped = ""
    for part in parts:
        if why := skipped[part.name] or stopped:
            result = PartResult(Outcome.NOT_CHECKED, why)
        else:
            now = time.monotonic()
            share_ends = now + (deadline - reserve_s - now) * part.share_s / shares_s
            shares_s -= part.share_s
            ends_trial = False
            try:
                with waiting(part.name):
                    result = part.play(Trial(program, share_ends, deadline, serves, restarts))
            except TrialError as error:
                result = troubled(error)
                ends_trial = error.ends_trial
            has_failed = result.outcome in (Outcome.BROKEN, Outcome.UNUSABLE)
            if ends_trial or (has_failed and not keep_going):
                stopped = "an earlier part did not pass"
            elif result.outcome is Outcome.OUT_OF_TIME and time.monotonic() > deadline:
                stopped = "no time left"
        yield part.name, result


def troubled(trouble: TrialError) -> PartResult:
    """Convert the exception that stopped a part into its result."""
    outcome = Outcome.OUT_OF_TIME if isinstance(trouble, TimeIsUp) else Outcome.UNUSABLE
    return PartResult(outcome, sentence=str(trouble), output=trouble.output)
