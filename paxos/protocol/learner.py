"""The learner: it finds out which value is chosen ("Paxos Made Simple" §2.3).

A value is chosen once a majority has accepted it at the same ballot. Acceptors send Accepted
to the proposer's node, which acts as the paper's distinguished learner. That node counts the
replies. Once a majority has replied Accepted for one proposal, it sends Learn to every peer and
repeats the message until the peer acknowledges it.

A node that missed the Learn asks its peers with Status. If no peer knows the
value and ``own_ballots`` is on, a node that has accepted a proposal starts a ballot
of its own (§2.3). If a value is already chosen, that ballot can choose no other.

With ``Config.quorums``, read "majority" as "phase 2 quorum".

Accepted carries the value, like message 2b in ``Paxos.tla``, so counting needs no other state. A
ballot that was started only to learn is tried once, and the learner's jittered timer starts the
next one. So nodes in a minority do not keep pre-empting each other in vain.
"""

from dataclasses import dataclass, replace

from paxos.protocol.ballot import NodeId, Proposal
from paxos.protocol.config import Config
from paxos.protocol.effects import (
    CancelTimer,
    Effect,
    Ignore,
    LearnedRecord,
    Persist,
    Send,
    SetTimer,
    Timer,
)
from paxos.protocol.messages import Accepted, Learn, Learned, Status

ASK_MOST_MS = 60_000
"""The upper limit of the interval between Status requests, which doubles each time."""


@dataclass(frozen=True, slots=True)
class Tally:
    """The acceptors known to have accepted one proposal, sorted."""

    proposal: Proposal
    acceptors: tuple[NodeId, ...]


@dataclass(frozen=True, slots=True)
class Learner:
    """The state of one learner in one instance. After losing it, the node can learn again.

    Attributes:
        config: the instance, this node, the acceptors and the settings.
        learned: the chosen value and the majority that accepted it, once known.
        tallies: the Accepted replies so far, sorted by ballot; empty once learned.
        unanswered: the peers that have not acknowledged the Learn yet, sorted.
        ask_ms: the interval until the next Status request; 0 if none is scheduled.
        own_ballot_planned: whether ``Timer.OWN_BALLOT`` is running. When that timer fires, this
            node starts a ballot of its own to learn the outcome.
    """

    config: Config
    learned: LearnedRecord | None = None
    tallies: tuple[Tally, ...] = ()
    unanswered: tuple[NodeId, ...] = ()
    ask_ms: int = 0
    own_ballot_planned: bool = False

    def on_accepted(self, source: NodeId, message: Accepted) -> tuple[Learner, list[Effect]]:
        """Handle Accepted: count it, and learn once a majority has accepted one proposal.

        §2.3. Each proposal is counted separately: a value is not chosen merely
        because a majority accepted it at different ballots.

        Returns:
            The next state and, once there is a majority, the effects: ``Persist``
            (without a sync), a ``Learn`` to every peer, and timers.
        """
        if self.learned is not None:
            return self, [Ignore("it has learned already")]
        if source not in self.config.members:
            return self, [Ignore("it is no acceptor of this cluster")]
        proposal = Proposal(message.ballot, message.value)
        if source in self.counted(proposal):
            return self, [Ignore("its acceptance is counted already")]
        acceptors = tuple(sorted((*self.counted(proposal), source)))
        if len(acceptors) < self.config.accept_quorum:
            others = [tally for tally in self.tallies if tally.proposal != proposal]
            tallies = [*others, Tally(proposal, acceptors)]
            tallies.sort(key=lambda tally: (tally.proposal.ballot, tally.proposal.value))
            return replace(self, tallies=tuple(tallies)), []
        return self._learn_and_announce(proposal, acceptors)

    def announce(
        self, proposal: Proposal, acceptors: tuple[NodeId, ...]
    ) -> tuple[Learner, list[Effect]]:
        """Learn a proposal and send Learn, for a subclass that counts the acceptors."""
        return self._learn_and_announce(proposal, acceptors)

    def _learn_and_announce(
        self, proposal: Proposal, acceptors: tuple[NodeId, ...]
    ) -> tuple[Learner, list[Effect]]:
        record = LearnedRecord(self.config.instance, proposal.ballot, proposal.value, acceptors)
        learned, effects = self._learn(record)
        peers = self.config.peers
        announcing = replace(learned, unanswered=peers)
        timers = [announcing._resend_timer()] if peers else []
        return announcing, [*effects, *announcing._tell(peers), *timers]

    def counted(self, proposal: Proposal) -> tuple[NodeId, ...]:
        """Return the acceptors known to have accepted this proposal."""
        for tally in self.tallies:
            if tally.proposal == proposal:
                return tally.acceptors
        return ()

    def on_learn(
        self, source: NodeId, message: Learn, *, answer: bool
    ) -> tuple[Learner, list[Effect]]:
        """Handle Learn: learn the value if the message lists a majority that accepted it.

        Args:
            message: the value and the acceptors that accepted it.
            answer: whether this is the reply to a ``Status``, which needs no acknowledgement: no
                call could carry one, and the sender does not wait for it.

        Returns:
            The next state and the effects: ``Persist`` (without a sync) if nothing
            was learned before, then the ``Learned`` acknowledgement unless ``answer``.
        """
        distinct = set(message.acceptors)
        if len(distinct) != len(message.acceptors) or not distinct <= set(self.config.members):
            return self, [Ignore("its evidence names no distinct acceptors of this cluster")]
        if len(distinct) < self.config.accept_quorum:
            return self, [Ignore("its evidence is no quorum")]
        confirm: list[Effect] = [] if answer else [Send(source, Learned(message.instance))]
        if self.learned is not None:
            # This Learn can name a different value only if the protocol is broken. ``Ignore``
            # then gets a different reason, so that the conflict shows in the log.
            news = message.value != self.learned.value
            known = "it has learned another value" if news else "it has learned already"
            return self, [Ignore(known), *confirm]
        acceptors = tuple(sorted(distinct))
        record = LearnedRecord(message.instance, message.ballot, message.value, acceptors)
        learned, effects = self._learn(record)
        return learned, [*effects, *confirm]

    def _learn(self, record: LearnedRecord) -> tuple[Learner, list[Effect]]:
        effects: list[Effect] = [Persist(record, sync=False)]
        if self.ask_ms:
            effects.append(CancelTimer(self.config.instance, Timer.ASK, 0))
        if self.own_ballot_planned:
            effects.append(CancelTimer(self.config.instance, Timer.OWN_BALLOT, 0))
        learned = replace(self, learned=record, tallies=(), ask_ms=0, own_ballot_planned=False)
        return learned, effects

    def on_learned(self, source: NodeId) -> tuple[Learner, list[Effect]]:
        """Handle Learned, a peer's acknowledgement. Stop resending once all peers have replied."""
        if source not in self.unanswered:
            return self, [Ignore("nothing was asked of it")]
        left = tuple(node for node in self.unanswered if node != source)
        effects: list[Effect] = []
        if not left:
            effects.append(CancelTimer(self.config.instance, Timer.RESEND, 0))
        return replace(self, unanswered=left), effects

    def on_resend(self, reachable: tuple[NodeId, ...]) -> tuple[Learner, list[Effect]]:
        """Resend Learn to the reachable peers that have not acknowledged it.

        If there is no such peer, the resend timer stays off until a link comes back.
        """
        targets = tuple(node for node in self.unanswered if node in reachable)
        if not targets:
            return self, [Ignore("nobody who can be reached waits to be told")]
        return self, [*self._tell(targets), self._resend_timer()]

    def on_status(self, source: NodeId) -> tuple[Learner, list[Effect]]:
        """Handle Status: reply with Learn if this node has learned the value."""
        if self.learned is None:
            return self, [Ignore("it has not learned")]
        return self, self._tell((source,))

    def on_link_up(self, peer: NodeId) -> tuple[Learner, list[Effect]]:
        """Handle a restored link: resend Learn if that peer has not acknowledged it."""
        if peer not in self.unanswered:
            return self, [Ignore("it need not be told")]
        return self, [*self._tell((peer,)), self._resend_timer()]

    def on_involved(self, *, accepted: bool) -> tuple[Learner, list[Effect]]:
        """Set the timers for finding out the outcome, now that this node takes part.

        A node takes part in an instance once it has promised, accepted or received a
        client request.

        Args:
            accepted: whether this node's acceptor has accepted a proposal. Only
                then may the node start a ballot of its own to learn the outcome.

        Returns:
            The next state and a ``SetTimer`` for each timer that is not running yet.
        """
        if self.learned is not None:
            return self, []
        settings = self.config.settings
        involved = self
        effects: list[Effect] = []
        if not self.ask_ms:
            involved = replace(involved, ask_ms=settings.learn_interval_ms)
            effects.append(involved._ask_timer())
        if accepted and settings.own_ballots and not self.own_ballot_planned:
            involved = replace(involved, own_ballot_planned=True)
            effects.append(involved._own_ballot_timer())
        return involved, effects

    def on_ask(self, reachable: tuple[NodeId, ...]) -> tuple[Learner, list[Effect]]:
        """Send Status to every reachable peer, and double the interval until the next time."""
        if self.learned is not None:
            return self, [Ignore("it has learned already")]
        if not self.ask_ms:
            # This happens if a timer set before a crash is fired manually after the restart.
            return self, [Ignore("no question is planned")]
        asking = replace(self, ask_ms=min(self.ask_ms * 2, ASK_MOST_MS))
        question = Status(self.config.instance)
        return asking, [*(Send(node, question) for node in reachable), asking._ask_timer()]

    def on_own_ballot(self) -> tuple[Learner, list[Effect]]:
        """Handle the timer after which this node starts a ballot to learn the outcome.

        This method only sets the timer again, in case that ballot fails. ``Instance``
        then calls ``Proposer.begin`` to start the ballot, if the proposer is idle.
        """
        if self.learned is not None:
            return self, [Ignore("it has learned already")]
        if not self.own_ballot_planned:
            return self, [Ignore("no ballot of its own is planned")]
        if not self.config.settings.own_ballots:
            return replace(self, own_ballot_planned=False), [Ignore("own ballots are off")]
        return self, [self._own_ballot_timer()]

    def _tell(self, nodes: tuple[NodeId, ...]) -> list[Effect]:
        assert self.learned is not None, "cannot send Learn before a value is learned"
        known = self.learned
        message = Learn(known.instance, known.ballot, known.value, known.acceptors)
        return [Send(node, message) for node in nodes]

    def _resend_timer(self) -> SetTimer:
        interval_ms = self.config.settings.learn_interval_ms
        return SetTimer(self.config.instance, Timer.RESEND, 0, interval_ms, interval_ms)

    def _ask_timer(self) -> SetTimer:
        return SetTimer(self.config.instance, Timer.ASK, 0, self.ask_ms, self.ask_ms)

    def _own_ballot_timer(self) -> SetTimer:
        # Add jitter, because all acceptors of a proposal time out at about the same moment.
        least_ms = self.config.settings.learn_timeout_ms
        return SetTimer(self.config.instance, Timer.OWN_BALLOT, 0, least_ms, 2 * least_ms)
