"""The roles of a non-voting node: it lost its disk, so it learns but never votes again.

An acceptor's promise and its accepted proposal with the highest ballot must survive
a crash ("Paxos Made Simple" §2.2), and a proposer must remember its highest
ballot (§2.5). A node that has forgotten this state is safe only if its acceptor and its proposer
act as though the node had stayed down. The other nodes get no votes from it, as if it were
permanently down. They get only forwarded requests and its learner's messages, and they treat a
forwarded request like any client's. Quorums remain majorities of all members, so the proof is
unchanged.
"""

from dataclasses import dataclass, replace
from typing import Final

from paxos.protocol.acceptor import Acceptor
from paxos.protocol.ballot import NodeId, Proposal
from paxos.protocol.effects import (
    Answer,
    CancelTimer,
    Effect,
    Ignore,
    Outcome,
    Pass,
    ProposeRequested,
    SetTimer,
    Timer,
)
from paxos.protocol.messages import Accept, Prepare
from paxos.protocol.proposer import PendingRequest, Proposer

_NO_VOTE: Final = Ignore("it lost its disk once, and never votes again")


@dataclass(frozen=True, slots=True)
class Abstainer(Acceptor):
    """The acceptor of a non-voting node. It sends no ``Nack``: a higher ballot would not help."""

    def on_prepare(self, source: NodeId, message: Prepare) -> tuple[Acceptor, list[Effect]]:  # noqa: ARG002 - overrides Acceptor
        """Ignore Prepare, because the node cannot report what it accepted earlier."""
        return self, [_NO_VOTE]

    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:  # noqa: ARG002 - overrides Acceptor
        """Ignore Accept, because the node may have promised a higher ballot earlier."""
        return self, [_NO_VOTE]


@dataclass(frozen=True, slots=True)
class Relay(Proposer):
    """The proposer of a non-voting node. It forwards client requests to voting nodes.

    It keeps forwarding until its own learner learns the value. It discards the
    voters' replies: a ``FAILED`` concerns only one copy of the request, and another
    copy may still succeed. In this class, ``attempt`` counts the forwarded copies, and
    ``PendingRequest.sent`` means that the request was forwarded.
    """

    def begin(self) -> tuple[Proposer, list[Effect]]:
        """Start no ballot: before it lost its disk, the node may have used any ballot already."""
        return self, [_NO_VOTE]

    def on_propose(self, wish: ProposeRequested) -> tuple[Proposer, list[Effect]]:
        """Queue a client request, and set a 0 ms timer that forwards it.

        The timer is needed because only ``TimeoutFired`` lists the reachable voters.
        """
        call = wish  # Users' code relies on the parameter's name.
        return replace(self, wishes=(*self.pending, PendingRequest(call.request, call.value))), [
            self._timer(Timer.PASS, call.request, 0),
            self._timer(Timer.GIVE_UP, call.request, call.timeout_ms),
        ]

    def on_pass(self, request: int, voters: tuple[NodeId, ...]) -> tuple[Proposer, list[Effect]]:
        """Forward a request to the next reachable voter, in round-robin order.

        If the request is still pending after two phase timeouts, it is forwarded again.

        Returns:
            The next state and the effects: ``Pass`` if a voter is reachable, then
            the timer for the next attempt.
        """
        waiting = self._find(request)
        settings = self.config.settings
        if waiting is None:
            return self, [Ignore("the client has its answer")]
        if not voters:
            again = self._timer(Timer.PASS, request, settings.learn_interval_ms)
            return self, [Ignore("no voter can be reached"), again]
        voter = voters[self.attempt % len(voters)]
        turn_ms = 2 * settings.patience_ms
        pending = tuple(replace(req, sent=True) if req is waiting else req for req in self.pending)
        return replace(self, wishes=pending, attempt=self.attempt + 1), [
            Pass(self.config.instance, request, voter, waiting.value, turn_ms),
            self._timer(Timer.PASS, request, turn_ms),
        ]

    def on_give_up(self, request: int) -> tuple[Proposer, list[Effect]]:
        """Handle a request's timeout: ``FAILED`` if it was never forwarded, else ``UNKNOWN``."""
        waiting = self._find(request)
        instance = self.config.instance
        if waiting is None:
            return self, [Ignore("the client has its answer")]
        outcome = Outcome.FAILED
        reason = "could reach no node that has one"
        if waiting.sent:
            outcome = Outcome.UNKNOWN
            reason = "has heard of no choice since it passed the wish on"
        return replace(self, wishes=tuple(req for req in self.pending if req is not waiting)), [
            Answer(
                instance, request, outcome, waiting.value, None, f"it has no vote, and {reason}"
            ),
            CancelTimer(instance, Timer.PASS, request),
        ]

    def on_learned(self, learned: Proposal) -> tuple[Proposer, list[Effect]]:
        """Stop forwarding, because a value is chosen, and report it to every waiting client."""
        done, answers = Proposer.on_learned(self, learned)
        ends = [CancelTimer(self.config.instance, Timer.PASS, req.request) for req in self.pending]
        return done, [*ends, *answers]

    def _find(self, request: int) -> PendingRequest | None:
        return next((req for req in self.pending if req.request == request), None)

    def _timer(self, timer: Timer, request: int, after_ms: int) -> SetTimer:
        return SetTimer(self.config.instance, timer, request, after_ms, after_ms)
