"""Tests that traces become scenarios which bring real objects to the model's state.

``test_detection.py`` covers the variants' shortest counterexamples with whole steps. This file
covers traces with one move per effect, and the correct protocol.
"""

from dataclasses import replace
from random import Random

import pytest

from orchestrator.verification.implementations import implementation_of
from paxos.checker import check_lines
from paxos.explorer import ALWAYS, Action, Envelope, Model, Move, ProtocolUnderTest, Trace, explore
from paxos.explorer.actions import Interruption
from paxos.explorer.counterexample import NotPlayable, scenario, steps, turns
from paxos.explorer.node import Local
from paxos.explorer.plain_engine import PlainSearch
from paxos.protocol import Accepted, Instance, Persist, Send, Stored
from paxos.scenario import parse
from paxos.simulator.player import SimulatedRun, play
from paxos.variants import VARIANTS
from tests.support.core.explorer_cases import model_of, protocol_under_test, visited
from tests.support.thorough import THOROUGH

GRANULAR = (
    "accept-below-promise",
    "accepted-counted-twice",
    "accepted-forgotten",
    "corrupt-skipped",
    "disk-reformatted",
    "half-quorum",
    "number-reused",
    "number-shared",
    "one-promise",
    "promise-forgotten",
    "promise-omits-accepted",
    "reply-before-write",
    "skips-phase-1",
    "small-quorum",
    "stale-promises",
    "sync-lies",
    "sync-retried",
    "written-in-place",
)


def played(trace: Trace, model: Model, variant: str | None, seed: int = 1) -> SimulatedRun:
    """Run a trace in the simulator, and assert that every step completed."""
    under_test = protocol_under_test(variant)
    breaks = None if variant is None else VARIANTS[variant].violates
    data = scenario(trace, model, under_test, title="As the explorer has it", breaks=breaks)
    run = play(parse("as-explored", data), model.nodes, seed, implementation_of(variant))
    assert run.failure is None
    return run


@pytest.mark.parametrize("name", GRANULAR)
def test_single_effect_trace_replays_to_violation(name: str) -> None:
    """Effects are grouped with their inputs, and the log shows the bug for any seed."""
    variant = VARIANTS[name]
    assert variant.counterexample_bounds is not None
    model = model_of(variant.counterexample_bounds, whole_steps=False)
    explored = explore(model, protocol_under_test(name), until=ALWAYS)
    assert explored.first_broken == variant.violates
    assert variant.counterexample_steps is not None
    trace = explored.traces[variant.violates]
    assert len(trace) > variant.counterexample_steps, "an effect is a step here"
    for seed in (1, 2):
        violations = check_lines(played(trace, model, name, seed).world.lines).violations
        assert violations[0].rule == variant.violates


# The correct protocol: wherever the model comes to, the simulator comes to as well.


def comparable_state(memory: Instance | None, disk: Stored) -> object:
    """A node as both the model and the simulator have it.

    Without the evidence for what was learned: a learner that died and learned
    again may have sent the same Learn with other evidence, and a scenario's
    ``deliver`` cannot tell the two apart.
    """
    known, disk = disk.learned, replace(disk, learned=None)
    written = None if known is None else (known.ballot, known.value)
    if memory is None:
        return None, disk, written
    proposer, learner = memory.proposer, memory.learner
    chosen = learner.learned and (learner.learned.ballot, learner.learned.value)
    return (
        memory.acceptor,
        (proposer.phase, proposer.ballot, proposer.last_round, proposer.highest),
        (proposer.promises, proposer.refused_by, proposer.pushing),
        tuple(request.value for request in proposer.pending),
        (chosen, learner.tallies),
        disk,
        written,
    )


def assert_in_the_same_state(found: SimulatedRun, locals_: list[Local]) -> None:
    """Memory and disk of every node of the simulator are those of the model."""
    for node, local in zip(found.world.nodes.values(), locals_, strict=True):
        held = node.states.get(1)
        memory = None if held is None else held.instance
        if node.up and memory is None:
            # It has not heard of the instance, or forgot all of it.
            memory = Instance.new(1, node.node_id, (1, 2, 3), found.world.settings)
        disk = node.disk.read().instances.get(1, Stored())
        assert comparable_state(memory, disk) == comparable_state(local.memory, local.disk.cached)
        assert node.up == (local.memory is not None)


def locals_of(found: PlainSearch, state: tuple[int, ...]) -> list[Local]:
    return [
        table.locals.items[table.parts.items[part].local]
        for table, part in zip(found.tables.nodes, state, strict=False)
    ]


@pytest.mark.parametrize(
    "model",
    [
        Model(3, 1, 1, 1, whole_steps=True),
        Model(3, 2, 1, 1, whole_steps=True),
        Model(3, 1, 1, 1, crashes=1, whole_steps=True),
        Model(3, 1, 1, 1),
    ],
    ids=str,
)
def test_simulator_reaches_the_same_state(model: Model) -> None:
    """The shortest trace violates no rule, and needs every step."""
    search = visited(model)
    at_rest = [
        state
        for state in search.reached
        if not any(local.pending for local in locals_of(search, state))
    ]
    for state in Random(7).sample(at_rest[1:], 60 if THOROUGH else 15):
        run = played(search.trace(state), model, None)
        assert_in_the_same_state(run, locals_of(search, state))
        assert not check_lines(run.world.lines).violations


def is_cut_while_learning(action: Action) -> bool:
    """Whether a node is killed behind the first effect of what an Accepted makes it do."""
    envelope = action.envelope
    is_accepted = envelope is not None and isinstance(envelope.message, Accepted)
    return is_accepted and action.after == ("kill", 1)


class TestSteps:
    MODEL = Model(3, 1, 1, 1, crashes=1, whole_steps=True)
    BEGIN = Move(1, Action("start_ballot", value="apple"))

    def test_repeated_delivery_is_marked_again(self) -> None:
        """Otherwise the scenario would wait for a second such message."""
        first = self.first_prepare()
        trace = (self.BEGIN, first, first)
        assert [
            step["deliver"].get("again")
            for step in steps(trace, self.MODEL, ProtocolUnderTest())[1:]
        ] == [
            None,
            True,
        ]

    def test_retried_ballot_fires_its_timers(self) -> None:
        """The phase timeout fires first, unless the proposer is already backing off."""
        model = Model(3, 1, 1, 2, whole_steps=True)
        again = Move(1, Action("start_ballot"))
        timers = [
            step
            for step in steps((self.BEGIN, again), model, ProtocolUnderTest())
            if "fire" in step
        ]
        assert [step["fire"] for step in timers] == [
            {"node": "n1", "timer": "patience"},
            {"node": "n1", "timer": "retry"},
        ]

    @pytest.mark.parametrize(
        ("verb", "done", "expected"),
        [
            ("power_loss", 1, {"point": "after_sync", "kind": "propose", "power": True}),
            ("kill", 1, {"point": "after_sync", "kind": "propose"}),
            ("kill", 2, {"point": "between_sends", "kind": "prepare"}),
        ],
    )
    def test_crash_within_a_step_becomes_a_failpoint(
        self, verb: str, done: int, expected: dict[str, object]
    ) -> None:
        """The failpoint is armed before the input, and awaited after it."""
        cut = Move(1, Action("start_ballot", value="apple", after=Interruption(verb, done)))
        armed, begun, gone = steps((cut,), self.MODEL, ProtocolUnderTest())
        assert armed == {"failpoint": {"node": "n1", **expected}}
        assert begun["propose"]["value"] == "apple"
        assert gone == {"exits": "n1"}

    def test_crash_after_learned_record_triggers_at_next_message(self) -> None:
        """The record is not synced, so there is no sync failpoint."""
        search = visited(self.MODEL)
        trace = next(
            search.trace(state)
            for state, step in search.reached.items()
            if step and is_cut_while_learning(search.tables.actions.items[step[2].action])
        )
        armed, _, _ = steps(trace, self.MODEL, ProtocolUnderTest())[-3:]
        assert armed == {"failpoint": {"node": "n1", "point": "between_sends", "kind": "learn"}}
        assert played(trace, self.MODEL, None).failure is None

    def test_effects_are_grouped_with_their_input(self) -> None:
        """A crash between two effects interrupts the input's step there."""
        effect, kill = Move(1, Action("effect")), Move(1, Action("kill"))
        model = Model(3, 1, 1, 1, crashes=1)
        (turn,) = turns((self.BEGIN, effect, effect, kill), model, ProtocolUnderTest())
        assert turn.action.after == ("kill", 2)
        assert [type(e) for e in turn.pending] == [Persist, Send, Send, Send]

    def test_copy_move_raises_not_playable(self) -> None:
        """A promise is copied during a start, and no scenario step can request that."""
        model = Model(2, 1, 1, 1, crashes=1, disk_faults=1, whole_steps=True)
        under_test = protocol_under_test("promises-copied")
        search = visited(model, "promises-copied")
        copied = next(
            search.trace(state)
            for state, step in search.reached.items()
            if step and search.tables.actions.items[step[2].action].verb == "copy"
        )
        with pytest.raises(NotPlayable, match="scenarios have no step for the move `copy` at n"):
            steps(copied, model, under_test)

    def first_prepare(self) -> Move:
        """The delivery of n1's first Prepare to n2."""
        (turn,) = turns((self.BEGIN,), self.MODEL, ProtocolUnderTest())
        send = next(e for e in turn.pending if isinstance(e, Send) and e.to == 2)
        return Move(2, Action("deliver", envelope=Envelope(1, 2, send.message)))
