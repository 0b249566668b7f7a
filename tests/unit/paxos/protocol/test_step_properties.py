"""Property tests of one protocol step over all well-formed states, reachable or not.

``test_instance`` checks the invariants of ``check_step`` on reachable states. Here states are
built field by field, so that no handler can rely on what another one leaves behind. The tests
also cover what the model checker assumes: duplicate messages have no effect, each message
concerns one role, and values are opaque.
"""

from dataclasses import fields, is_dataclass, replace

from hypothesis import given, settings
from hypothesis import strategies as st

from paxos.protocol import (
    Accept,
    Accepted,
    Acceptor,
    Answer,
    Ballot,
    Config,
    Effect,
    Ignore,
    Input,
    Instance,
    LearnedRecord,
    Learner,
    Nack,
    Persist,
    Phase,
    Prepare,
    Promise,
    Proposal,
    Proposer,
    ProposeRequested,
    Received,
    Report,
    Send,
)
from paxos.protocol.learner import Tally
from paxos.protocol.proposer import PendingRequest
from tests.support.core.protocol_cases import (
    INSTANCE,
    ballots,
    check_step,
    inputs,
    messages,
    proposals,
    received,
    reports,
    tunings,
    values,
)

NEXT_REQUEST = 9
"""The number of a new client request; pending requests have lower numbers."""


@st.composite
def configs(draw: st.DrawFn) -> Config:
    """Node 1 of one, three or five, with any settings."""
    count = draw(st.sampled_from((1, 3, 5)))
    return Config(INSTANCE, 1, tuple(range(1, count + 1)), draw(tunings))


@st.composite
def some_of(draw: st.DrawFn, members: tuple[int, ...], most: int) -> tuple[int, ...]:
    """At most so many of the members, in order."""
    return tuple(sorted(draw(st.sets(st.sampled_from(members), max_size=most))))


@st.composite
def acceptors(draw: st.DrawFn) -> Acceptor:
    """Generate an acceptor state whose promise is at least its accepted ballot."""
    promised, pair = draw(ballots), draw(st.none() | proposals)
    return Acceptor(INSTANCE, promised if pair is None else max(promised, pair.ballot), pair)


@st.composite
def proposers(draw: st.DrawFn, config: Config, *, has_learned: bool) -> Proposer:
    """Generate a proposer in any phase.

    Its ballot is the last one started, a quorum of Promises ends phase 1, and a ballot that can
    no longer reach a quorum is abandoned. Nothing else is constrained.
    """
    work = [Phase.PREPARING, Phase.ACCEPTING, Phase.BACKING_OFF]
    # A node that learned and started again is idle.
    phase = draw(st.sampled_from([Phase.DONE, Phase.IDLE] if has_learned else [Phase.IDLE, *work]))
    last, highest = draw(st.sampled_from((-1, 0, 1, 3, 998))), draw(ballots)
    if phase not in work:
        return Proposer(config, phase, last_round=last, highest=highest)
    ballot = Ballot(draw(st.integers(1, 5)), config.node_id)
    count, quorum = len(config.members), config.quorum
    requests = tuple(
        PendingRequest(number, draw(values), sent=draw(st.booleans()))
        for number in range(1, draw(st.integers(0, 3)) + 1)
    )
    requests = tuple(
        replace(request, answered=request.sent and draw(st.booleans())) for request in requests
    )
    if phase is Phase.BACKING_OFF and not requests:
        phase = Phase.PREPARING
    nodes = draw(some_of(config.members, quorum - 1 if phase is Phase.PREPARING else count))
    pushing = None
    if phase is Phase.ACCEPTING or (phase is Phase.BACKING_OFF and draw(st.booleans())):
        pushing = Proposal(ballot, draw(values))
    hopeful = count - quorum if phase is not Phase.BACKING_OFF else count
    return Proposer(
        config,
        phase,
        ballot,
        ballot.round,
        highest,
        draw(st.integers(1, 60)),
        tuple(Report(node, draw(reports)) for node in nodes),
        draw(some_of(config.members, hopeful)),
        requests,
        pushing,
    )


@st.composite
def learners(draw: st.DrawFn, config: Config) -> Learner:
    """Generate a learner in any state."""
    if draw(st.booleans()):
        known = draw(proposals)
        quorum = config.members[: config.quorum]
        record = LearnedRecord(INSTANCE, known.ballot, known.value, quorum)
        uninformed = draw(some_of(config.peers, len(config.peers))) if config.peers else ()
        return Learner(config, record, unanswered=uninformed)
    counted = draw(st.lists(proposals, max_size=3, unique=True)) if config.quorum > 1 else []
    counted.sort(key=lambda proposal: (proposal.ballot, proposal.value))
    tallies = []
    for proposal in counted:
        nodes = draw(some_of(config.members, config.quorum - 1))
        if nodes:
            tallies.append(Tally(proposal, nodes))
    asks = draw(st.sampled_from((0, 500, 60_000)))
    return Learner(config, None, tuple(tallies), (), asks, draw(st.booleans()))


@st.composite
def states(draw: st.DrawFn) -> Instance:
    """Any well-formed state: three roles that know nothing of each other."""
    config = draw(configs())
    learner = draw(learners(config))
    proposer = draw(proposers(config, has_learned=learner.learned is not None))
    return Instance(config, draw(acceptors()), proposer, learner)


class TestAllStates:
    @given(states(), st.data())
    def test_invariants_hold_for_every_well_formed_state(
        self, state: Instance, data: st.DataObject
    ) -> None:
        """Nothing raises, no ballot decreases, and no reply precedes its sync."""
        step_input = data.draw(inputs(state, NEXT_REQUEST))
        after, effects = state.step(step_input)
        check_step(state, step_input, effects, after)

    @given(states(), received)
    def test_duplicate_message_has_no_further_effect(
        self, state: Instance, delivery: Received
    ) -> None:
        """The model checker can therefore treat the network as a set."""
        once, first = state.step(delivery)
        twice, second = once.step(delivery)
        assert twice == once
        assert all(isinstance(effect, Send | Ignore) for effect in second)
        assert {e for e in second if isinstance(e, Send)} <= set(first)

    @given(states(), messages, st.data())
    def test_each_message_is_handled_by_one_role(
        self, state: Instance, message: object, data: st.DataObject
    ) -> None:
        """The only exceptions are the two connections that ``Instance`` documents."""
        source = data.draw(st.sampled_from((*state.config.members, 6, 101)))
        after, _ = state.step(Received(source, message))  # type: ignore[arg-type]
        match message:
            case Prepare() | Accept():
                assert after.proposer == state.proposer
                asks, plans = state.learner.ask_ms, state.learner.own_ballot_planned
                learner = replace(after.learner, ask_ms=asks, own_ballot_planned=plans)
                assert learner == state.learner
            case Promise() | Nack():
                assert (after.acceptor, after.learner) == (state.acceptor, state.learner)
            case _:
                assert after.acceptor == state.acceptor
                if after.learner.learned == state.learner.learned:
                    assert after.proposer == state.proposer

    @given(states(), st.data())
    def test_messages_go_only_to_members_or_the_sender(
        self, state: Instance, data: st.DataObject
    ) -> None:
        step_input = data.draw(inputs(state, NEXT_REQUEST))
        asker = {step_input.source} if isinstance(step_input, Received) else set()
        for effect in state.step(step_input)[1]:
            if isinstance(effect, Send):
                assert effect.to in {*state.config.members, *asker, *reachable(step_input)}
                if isinstance(effect.message, Promise | Accepted | Nack):
                    assert {effect.to} == asker

    @given(states(), st.data())
    def test_only_waiting_clients_get_an_answer(self, state: Instance, data: st.DataObject) -> None:
        step_input = data.draw(inputs(state, NEXT_REQUEST))
        waiting = {
            request.request: request.value
            for request in state.proposer.pending
            if not request.answered
        }
        if isinstance(step_input, ProposeRequested):
            waiting[step_input.request] = step_input.value
        answers = [effect for effect in state.step(step_input)[1] if isinstance(effect, Answer)]
        assert len({answer.request for answer in answers}) == len(answers)
        for answer in answers:
            assert waiting[answer.request] == answer.wanted

    @given(states(), st.data())
    def test_values_are_opaque(self, state: Instance, data: st.DataObject) -> None:
        """A model with few values therefore covers all, and a log may hold a value's digest."""
        step_input: Input = data.draw(inputs(state, NEXT_REQUEST))
        after, effects = state.step(step_input)
        renamed, renamed_effects = rename(state).step(rename(step_input))
        assert renamed == rename(after)
        assert renamed_effects == rename(effects)

    def test_value_renaming_helper_changes_values(self) -> None:
        """Otherwise the previous test could never fail."""
        pair = Proposal(Ballot(1, 1), "apple")
        renamed = rename((Report(2, pair), PendingRequest(1, "fig"), pair.ballot))
        assert renamed == (
            Report(2, replace(pair, value="no apple")),
            PendingRequest(1, "no fig"),
            pair.ballot,
        )


def reachable(step_input: Input) -> tuple[int, ...]:
    named: tuple[int, ...] = getattr(step_input, "reachable", ())
    peer: int | None = getattr(step_input, "peer", None)
    return named if peer is None else (peer,)


def rename[T](thing: T) -> T:
    """The same with other values, in the same order."""
    if isinstance(thing, tuple):
        return tuple(rename(item) for item in thing)  # type: ignore[return-value]
    if not is_dataclass(thing) or isinstance(thing, type | Config):
        return thing
    changes = {}
    for part in fields(thing):
        value = getattr(thing, part.name)
        is_value = part.name in {"value", "wanted"}
        changes[part.name] = f"no {value}" if is_value else rename(value)
    return replace(thing, **changes)


def test_strategies_produce_every_kind_of_effect() -> None:
    seen: set[type[Effect | Persist]] = set()

    @settings(max_examples=150, derandomize=True, database=None)
    @given(states(), st.data())
    def collect(state: Instance, data: st.DataObject) -> None:
        step_input = data.draw(inputs(state, NEXT_REQUEST))
        seen.update(type(effect) for effect in state.step(step_input)[1])

    collect()
    assert {kind.__name__ for kind in seen} == {
        "Persist",
        "Send",
        "SetTimer",
        "CancelTimer",
        "Answer",
        "Ignore",
    }
