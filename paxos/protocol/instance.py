"""One node's acceptor, proposer and learner for one instance.

:meth:`Instance.step` is the driver's entry point. It routes each input to its
role and connects the roles: once the acceptor has promised or accepted, the learner schedules its
Status requests, and once the learner knows the chosen value, the proposer replies to its clients.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from paxos.protocol.acceptor import Acceptor
from paxos.protocol.ballot import Ballot, NodeId, Proposal
from paxos.protocol.config import Config, Settings
from paxos.protocol.effects import (
    AcceptorRecord,
    Answer,
    Effect,
    Ignore,
    Input,
    LearnedRecord,
    LinkUp,
    Outcome,
    ProposeRequested,
    Received,
    Record,
    RoundRecord,
    Started,
    TimeoutFired,
    Timer,
)
from paxos.protocol.learner import Learner
from paxos.protocol.messages import (
    Accept,
    Accepted,
    Learn,
    Learned,
    Message,
    Nack,
    Prepare,
    Promise,
    Status,
)
from paxos.protocol.non_voting import Abstainer, Relay
from paxos.protocol.proposer import Phase, Proposer


@dataclass(frozen=True, slots=True)
class Stored:
    """The state of one instance that is stored on disk.

    Attributes:
        promised: the highest ballot promised; ``Ballot.ZERO`` if none.
        accepted: the last proposal accepted, if any.
        round: the highest round that the proposer may have used; -1 if none.
        learned: the chosen value, if it was recorded.
    """

    promised: Ballot = Ballot.ZERO
    accepted: Proposal | None = None
    round: int = -1
    learned: LearnedRecord | None = None

    def with_record(self, record: Record) -> Stored:
        """Return the stored state after one more record is written."""
        match record:
            case AcceptorRecord(_, promised, accepted):
                return Stored(promised, accepted, self.round, self.learned)
            case RoundRecord(_, round_):
                return Stored(self.promised, self.accepted, round_, self.learned)
            case LearnedRecord():
                return Stored(self.promised, self.accepted, self.round, record)


@dataclass(frozen=True, slots=True)
class Roles:
    """The classes that implement the roles, and two hooks between them and the driver.

    The defaults are the correct protocol. A *variant*, a version of Paxos with a deliberate
    bug, replaces one field.

    Attributes:
        config: the configuration class, which defines the quorum size.
        recover: a hook that the driver applies to the state read from disk.
        arrange: a hook that can reorder the effects of a step.
        abstainer, relay: the acceptor and the proposer of a non-voting node.
        quorums: the quorum sizes of phase 1 and phase 2, or ``None`` for majorities.
    """

    acceptor: type[Acceptor] = Acceptor
    proposer: type[Proposer] = Proposer
    learner: type[Learner] = Learner
    config: type[Config] = Config
    recover: Callable[[Stored], Stored] = lambda stored: stored
    arrange: Callable[[list[Effect]], list[Effect]] = lambda effects: effects
    abstainer: type[Acceptor] = Abstainer
    relay: type[Proposer] = Relay
    quorums: tuple[int, int] | None = field(default=None, kw_only=True)

    def of_node(self, *, votes: bool) -> Roles:
        """Return these roles, with the non-voting acceptor and proposer if ``votes`` is false.

        Whether a node votes is recorded on the node's disk; it is not a setting.
        """
        return self if votes else replace(self, acceptor=self.abstainer, proposer=self.relay)


ROLES = Roles()


@dataclass(frozen=True, slots=True)
class Instance:
    """The complete state of one instance on one node.

    A driver passes one input to :meth:`step`, adopts the returned state and
    executes the effects in order. Only then may the driver pass this instance's next input.
    """

    config: Config
    acceptor: Acceptor
    proposer: Proposer
    learner: Learner
    roles: Roles = ROLES

    @classmethod
    def new(
        cls,
        number: int,
        node_id: NodeId,
        members: tuple[NodeId, ...],
        settings: Settings,
        roles: Roles = ROLES,
    ) -> Instance:
        """Create an instance that this node has not seen before."""
        return cls.recovered(number, node_id, members, settings, Stored(), roles)

    @classmethod
    def recovered(
        cls,
        number: int,
        node_id: NodeId,
        members: tuple[NodeId, ...],
        settings: Settings,
        stored: Stored,
        roles: Roles = ROLES,
    ) -> Instance:
        """Restore an instance from its stored state.

        The caller must apply ``roles.recover`` to ``stored`` first. This method does not, so
        that the caller can log the state that the roles really start with. Once the node is
        up, the caller passes ``Started`` to :meth:`step`.
        """
        config = roles.config(number, node_id, members, settings)
        if roles.quorums:
            config = replace(config, quorums=roles.quorums)
        return cls(
            config,
            roles.acceptor(number, stored.promised, stored.accepted),
            roles.proposer(config, last_round=stored.round),
            roles.learner(config, learned=stored.learned),
            roles,
        )

    def with_settings(self, settings: Settings) -> Instance:
        """Return the same state with other settings. Running timers keep their deadlines."""
        config = replace(self.config, settings=settings)
        return replace(
            self,
            config=config,
            proposer=replace(self.proposer, config=config),
            learner=replace(self.learner, config=config),
        )

    @property
    def settled(self) -> bool:
        """Whether the value is learned and every Learn is acknowledged, so none needs resending."""
        return self.learner.learned is not None and not self.learner.unanswered

    def step(self, given: Input) -> tuple[Instance, tuple[Effect, ...]]:
        """Handle one input; return the next state and the effects in the order they must run.

        No message from a peer can make this raise. An ignored input yields
        ``Ignore`` with the reason.
        """
        after, effects = self._dispatch(given)
        return after, tuple(self.roles.arrange(effects))

    def _dispatch(self, given: Input) -> tuple[Instance, list[Effect]]:
        match given:
            case Received():
                return self._on_message(given.source, given.message, answer=given.answer)
            case ProposeRequested():
                return self._on_propose(given)
            case TimeoutFired():
                return self._on_timeout(given)
            case LinkUp(_, peer):
                return self._after_learner(self.learner.on_link_up(peer))
            case Started():
                return self._on_started()

    def _on_message(
        self, source: NodeId, message: Message, *, answer: bool
    ) -> tuple[Instance, list[Effect]]:
        match message:
            case Prepare():
                return self._after_acceptor(*self.acceptor.on_prepare(source, message))
            case Accept():
                return self._after_acceptor(*self.acceptor.on_accept(source, message))
            case Promise():
                return self._after_proposer(self.proposer.on_promise(source, message))
            case Nack():
                return self._after_proposer(self.proposer.on_nack(source, message))
            case Accepted():
                return self._after_learner(self.learner.on_accepted(source, message))
            case Learn():
                return self._after_learner(self.learner.on_learn(source, message, answer=answer))
            case Learned():
                return self._after_learner(self.learner.on_learned(source))
            case Status():
                return self._after_learner(self.learner.on_status(source))

    def _on_propose(self, request: ProposeRequested) -> tuple[Instance, list[Effect]]:
        known = self.learner.learned
        if known is not None:
            chosen = Proposal(known.ballot, known.value)
            return self, [
                Answer(request.instance, request.request, Outcome.CHOSEN, request.value, chosen, "")
            ]
        proposer, effects = self.proposer.on_propose(request)
        learner, timers = self.learner.on_involved(accepted=self.acceptor.accepted is not None)
        return replace(self, proposer=proposer, learner=learner), [*effects, *timers]

    def _on_timeout(self, timeout: TimeoutFired) -> tuple[Instance, list[Effect]]:
        match timeout.timer:
            case Timer.PATIENCE:
                return self._after_proposer(self.proposer.on_patience(timeout.token))
            case Timer.RETRY:
                return self._after_proposer(self.proposer.on_retry())
            case Timer.GIVE_UP:
                return self._after_proposer(self.proposer.on_give_up(timeout.token))
            case Timer.RESEND:
                return self._after_learner(self.learner.on_resend(timeout.reachable))
            case Timer.ASK:
                return self._after_learner(self.learner.on_ask(timeout.reachable))
            case Timer.OWN_BALLOT:
                return self._on_own_ballot()
            case Timer.PASS:
                if not isinstance(self.proposer, Relay):
                    return self, [Ignore("it passes no wish on")]
                return self._after_proposer(self.proposer.on_pass(timeout.token, timeout.reachable))

    def _on_own_ballot(self) -> tuple[Instance, list[Effect]]:
        learner, effects = self.learner.on_own_ballot()
        asked = replace(self, learner=learner)
        if not learner.own_ballot_planned:
            return asked, effects
        if self.proposer.phase is not Phase.IDLE:
            return asked, [Ignore("its proposer is at work and will find out"), *effects]
        proposer, ballot = replace(self.proposer, attempt=0).begin()
        return replace(asked, proposer=proposer), [*ballot, *effects]

    def _on_started(self) -> tuple[Instance, list[Effect]]:
        involved = self.acceptor.promised != Ballot.ZERO or self.proposer.last_round >= 0
        if self.learner.learned is not None or not involved:
            return self, [Ignore("there is nothing to find out")]
        scheduled, timers = self._after_acceptor(self.acceptor, [])
        return scheduled, timers or [Ignore("its questions are planned already")]

    def _after_acceptor(
        self, acceptor: Acceptor, effects: list[Effect]
    ) -> tuple[Instance, list[Effect]]:
        learner = self.learner
        timers = list[Effect]()
        # A non-voting node schedules Status requests as if it had promised, because
        # the proposer may crash before it has sent Learn to every node.
        if (
            isinstance(acceptor, Abstainer)
            or acceptor.promised != Ballot.ZERO
            or self.proposer.last_round >= 0
        ):
            learner, timers = self.learner.on_involved(accepted=acceptor.accepted is not None)
        return replace(self, acceptor=acceptor, learner=learner), [*effects, *timers]

    def _after_proposer(self, step: tuple[Proposer, list[Effect]]) -> tuple[Instance, list[Effect]]:
        proposer, effects = step
        return replace(self, proposer=proposer), effects

    def _after_learner(self, step: tuple[Learner, list[Effect]]) -> tuple[Instance, list[Effect]]:
        learner, effects = step
        if learner.learned is None or self.learner.learned is not None:
            return replace(self, learner=learner), effects
        known = learner.learned
        proposer, answers = self.proposer.on_learned(Proposal(known.ballot, known.value))
        return replace(self, proposer=proposer, learner=learner), [*effects, *answers]
