"""The roles of a node that lost its disk: it learns, and never votes again.

"An acceptor must remember this information even if it fails and then
restarts" ("Paxos Made Simple" §2.2), and a proposer its highest number (§2.5).
Who cannot is safe only as one that never came back. So to the others such a
node is a member that is down for ever, and a client: quorums stay majorities
of all members, and nothing is added to the proof.
"""

from dataclasses import dataclass
from typing import Final

from paxos.protocol.acceptor import Acceptor
from paxos.protocol.ballot import NodeId, Proposal
from paxos.protocol.copying import replace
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
from paxos.protocol.proposer import Proposer, Wish

_NO_VOTE: Final = Ignore("it lost its disk once, and never votes again")


@dataclass(frozen=True, slots=True)
class Abstainer(Acceptor):
    """In the acceptor's place. It sends no ``Nack``, for no higher ballot would help."""

    def on_prepare(self, source: NodeId, message: Prepare) -> tuple[Acceptor, list[Effect]]:  # noqa: ARG002 - whoever asks
        """Promise nothing: it cannot report what it has accepted."""
        return self, [_NO_VOTE]

    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:  # noqa: ARG002 - whoever asks
        """Accept nothing: it may have promised not to."""
        return self, [_NO_VOTE]


@dataclass(frozen=True, slots=True)
class Relay(Proposer):
    """In the proposer's place: it passes wishes to voters until its own learner knows.

    What a voter answers is not asked for. One that says ``FAILED`` speaks of one
    copy of a wish, and another copy may be under way. Here ``attempt`` counts how
    often it has passed one, and a wish is ``sent`` once it was passed.
    """

    def begin(self) -> tuple[Proposer, list[Effect]]:
        """Begin no ballot: it may have used any number before, for another value."""
        return self, [_NO_VOTE]

    def on_propose(self, wish: ProposeRequested) -> tuple[Proposer, list[Effect]]:
        """Take a wish. It is passed at once, by way of a timer, which tells who can be reached."""
        return replace(self, wishes=(*self.wishes, Wish(wish.request, wish.value))), [
            self._timer(Timer.PASS, wish.request, 0),
            self._timer(Timer.GIVE_UP, wish.request, wish.timeout_ms),
        ]

    def on_pass(self, request: int, voters: tuple[NodeId, ...]) -> tuple[Proposer, list[Effect]]:
        """Pass a wish to the next voter in turn, which gets the time of both phases.

        Returns:
            The next state, then ``Pass`` if a voter can be reached, and the timer anew.
        """
        wish, settings = self._wish(request), self.config.settings
        if wish is None:
            return self, [Ignore("the client has its answer")]
        if not voters:
            again = self._timer(Timer.PASS, request, settings.learn_interval_ms)
            return self, [Ignore("no voter can be reached"), again]
        voter, turn_ms = voters[self.attempt % len(voters)], 2 * settings.patience_ms
        wishes = tuple(replace(one, sent=True) if one is wish else one for one in self.wishes)
        return replace(self, wishes=wishes, attempt=self.attempt + 1), [
            Pass(self.config.instance, request, voter, wish.value, turn_ms),
            self._timer(Timer.PASS, request, turn_ms),
        ]

    def on_give_up(self, request: int) -> tuple[Proposer, list[Effect]]:
        """A client's time is up: ``FAILED`` if its wish never left this node, else ``UNKNOWN``."""
        wish, instance = self._wish(request), self.config.instance
        if wish is None:
            return self, [Ignore("the client has its answer")]
        outcome, reason = Outcome.FAILED, "could reach no node that has one"
        if wish.sent:
            outcome, reason = Outcome.UNKNOWN, "has heard of no choice since it passed the wish on"
        return replace(self, wishes=tuple(one for one in self.wishes if one is not wish)), [
            Answer(instance, request, outcome, wish.value, None, f"it has no vote, and {reason}"),
            CancelTimer(instance, Timer.PASS, request),
        ]

    def on_learned(self, learned: Proposal) -> tuple[Proposer, list[Effect]]:
        """A value is chosen: pass nothing on any more, and tell every client which."""
        done, answers = Proposer.on_learned(self, learned)
        ends = [CancelTimer(self.config.instance, Timer.PASS, one.request) for one in self.wishes]
        return done, [*ends, *answers]

    def _wish(self, request: int) -> Wish | None:
        return next((wish for wish in self.wishes if wish.request == request), None)

    def _timer(self, timer: Timer, request: int, after_ms: int) -> SetTimer:
        return SetTimer(self.config.instance, timer, request, after_ms, after_ms)
