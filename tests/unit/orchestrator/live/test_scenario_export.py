"""A live run's exported scenario waits only for what is certain to recur, and only once."""

from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from ruamel.yaml import YAML

from orchestrator.backends.base import Condition
from orchestrator.live import commands
from orchestrator.live.recording.progress import ProgressReader, Seen
from orchestrator.live.scenario_export import Notes, as_yaml
from orchestrator.live.wait_conditions import WaitSteps, cut_off
from paxos.scenario import IndexedEvents, Names, Step, learners, read_step
from paxos.scenario import model as do
from tests.support.web.server import recorded

FIVE = ("n1", "n2", "n3", "n4", "n5")
UP = dict.fromkeys(FIVE, Condition.RUNNING)
PLACE = ("n1", "live-1")
PROPOSE = {"propose": {"name": "fig", "at": "n1", "value": "fig", "instance": "live-1"}}


def waits(*moments: tuple[dict[str, Any] | None, Seen]) -> list[dict[str, Any]]:
    """The steps that wait, before commands one after another; ``None`` is the end of the run."""
    wait_steps: list[dict[str, Any]] = []
    own = WaitSteps(FIVE)
    for command, seen in moments:
        steps = () if command is None else (command,)
        wait_steps += own.before(steps, seen)
        own.commanded(steps, seen)
    return wait_steps


class TestWaits:
    def test_an_answer_is_awaited_once_and_longer_if_it_was_slow(self) -> None:
        """A client may get its failure only after half a minute."""
        slow = Seen(answered={"fig": 1.0, "pear": 30_000.0})
        steps = waits(
            ({"kill": ["n1"]}, Seen(answered={"fig": 1.0})), ({"heal": "all"}, slow), (None, slow)
        )
        assert steps == [{"await": "fig"}, {"await": "pear", "limit_s": 60}]

    def test_export_waits_for_new_learners(self) -> None:
        two = Seen(learned={"live-1": frozenset({"n3", "n1"})})
        every = Seen(learned={"live-1": frozenset(FIVE)})
        assert waits(({"kill": ["n4"]}, two), ({"kill": ["n5"]}, two), (None, every)) == [
            {"learned": {"by": ["n1", "n3"], "instance": "live-1"}},
            {"learned": {"by": "all", "instance": "live-1"}},
        ]

    def test_arrival_of_a_request_is_waited_for(self) -> None:
        """Its node is killed next, and killing it earlier would change the run."""
        arrived = Seen(waiting={"fig": PLACE}, received={PLACE: 2})
        assert waits((PROPOSE, Seen()), ({"kill": ["n1"]}, arrived)) == [
            {"wait": {"event": "propose_received", "node": "n1", "instance": "live-1", "count": 2}}
        ]

    @pytest.mark.parametrize(("seen_count", "count"), [(1, None), (2, 2), (40, 3)])
    def test_up_to_three_timeouts_are_waited_for(self, seen_count: int, count: int | None) -> None:
        """A proposer that cannot reach a majority is certain to time out."""
        vain = Seen(
            waiting={"fig": PLACE}, tries={PLACE: 5 + seen_count}, cut_off=frozenset({"n1"})
        )
        (step,) = waits((PROPOSE, Seen(tries={PLACE: 5})), ({"heal": "all"}, vain))
        assert step["wait"].get("count") == count
        assert (step["wait"]["timer"], step["new"]) == ("patience", True)

    def test_random_outcomes_are_not_waited_for(self) -> None:
        """A duel's next retry may never come, and earlier requests are ignored."""
        tries = Seen(waiting={"fig": PLACE}, tries={PLACE: 2})
        assert waits((PROPOSE, Seen()), (None, tries)) == []
        alone = Seen(waiting={"fig": PLACE}, tries={PLACE: 2}, cut_off=frozenset({"n1"}))
        assert waits((PROPOSE, Seen()), ({"pause": ["n5"]}, Seen()), (None, alone)) == []

    def test_held_messages_are_waited_for(self) -> None:
        held = Seen(held={"slow": 4})
        first = {"release": {"name": "slow", "first": 2}}
        assert waits(({"kill": ["n5"]}, held), (None, held)) == [
            {"wait": {"event": "message_held", "rule": "slow"}}
        ]
        assert waits((first, held)) == [{"wait": {"event": "message_held", "count": 4}}]


class TestCutOff:
    def test_minority_side_reaches_no_majority(self) -> None:
        wall = do.Cut("partition", "partition", (("n1", "n2"), ("n3", "n4", "n5")))
        bridge = do.Cut("partition", "partition", (("n1", "n2", "n3"), ("n3", "n4", "n5")))
        assert cut_off(FIVE, UP, [wall]) == {"n1", "n2"}
        assert cut_off(FIVE, UP, [bridge]) == frozenset()

    def test_nodes_that_are_down_or_paused_are_not_reached(self) -> None:
        """If only three are left, a single cut is enough to lose the majority."""
        three = {**UP, "n4": Condition.EXITED, "n5": Condition.PAUSED}
        cut = do.Cut.link("cut n1-n2", "n1", "n2", FIVE)
        assert cut_off(FIVE, three, []) == frozenset()
        assert cut_off(FIVE, three, [cut]) == {"n1", "n2"}
        assert cut_off(FIVE, {**three, "n3": Condition.EXITED}, []) == set(FIVE)


def test_progress_is_read_from_the_log() -> None:
    """The learners are those that a ``learned`` step would find."""
    events = recorded("local-partition")
    numbers = sorted({event["instance"] for event in events if "instance" in event})
    log = IndexedEvents({f"i{number}": number for number in numbers})
    log.extend(events)
    seen = ProgressReader().look(log, [], frozenset(), has_rules=False)
    assert seen.learned
    for name in log.instances:
        assert seen.learned.get(name, frozenset()) == frozenset(learners(log, name))
    assert sum(seen.received.values()) == len(log.of("propose_received")) > 0
    assert sum(seen.tries.values()) > 0
    # However often one looks on the way: and what was seen earlier stays as it was.
    growing, patterns, before = IndexedEvents(log.instances), ProgressReader(), []
    for start in range(0, len(events), 97):
        growing.extend(events[start : start + 97])
        now = patterns.look(growing, [], frozenset(), has_rules=False)
        assert now == ProgressReader().look(growing, [], frozenset(), has_rules=False)
        before.append((now, repr(now)))
    assert before[-1][0] == seen
    assert all(repr(snapshot) == then for snapshot, then in before)


class TestTitle:
    def test_export_names_the_first_commands(self) -> None:
        notes = Notes(FIVE)
        assert notes.title == "A live run"
        for command in (
            {"propose": {"at": "n1", "value": "a value of many words"}},
            {"partition": [["n1", "n2"], ["n3", "n4", "n5"]]},
            {"kill": ["n4", "n5"]},
        ):
            notes.name(command)
        expected = (
            "Live: propose a value of many wor… at n1; partition n1 n2 | n3 n4 n5; kill n4 n5"
        )
        assert notes.title == expected
        notes.name({"power_loss": "all"})
        assert notes.title == f"{expected}; power loss all"
        notes.name({"failpoint": {"node": "n1", "point": "after_sync"}})
        assert notes.title == f"{expected}; and 2 more commands"


class TestYaml:
    @pytest.mark.parametrize("kind", ["rt", "safe"])
    @given(
        text=st.text(
            st.characters() | st.sampled_from("\x85\u2028\u2029\ufeff\x00 \n\r\t\"':#-é😀")
        )
    )
    @example(text="a\x85b")
    @example(text="\u2028")
    @example(text=f"{'pear ' * 18}\x85a")
    @example(text=f"{'x' * 87} \x85a\x85 b")
    @example(text="é\u2029 b\r\n")
    @example(text="word " * 100)
    @example(text="no")
    def test_every_text_is_read_as_it_was_written(self, kind: str, text: str) -> None:
        """A value may contain characters that YAML treats as line breaks."""
        data = {"title": f"Live: propose {text} at n1", "steps": [{"propose": {"value": text}}]}
        assert YAML(typ=kind, pure=True).load(as_yaml(data)) == data


def test_outside_change_to_a_node_is_exported_as_its_command():
    situation = commands.Situation(FIVE, {}, hurts_disks=False)
    assert commands.observed_order(do.Command("kill", ("n2",)), situation).file == (
        {"kill": ["n2"]},
    )


@pytest.mark.parametrize(
    ("cut", "manual", "cut_steps", "heal_steps"),
    [
        (
            do.Cut.link("cut n2-n4", "n2", "n4", FIVE),
            False,
            ({"cut": ["n2", "n4"]},),
            ({"heal": ["cut"]},),
        ),
        (do.Cut.link("cut n2-n4", "n2", "n4", FIVE), True, (), ()),
        (do.Cut("disconnect", "disconnect n2", (("n2",), FIVE)), False, (), ()),
    ],
)
def test_outside_cut_is_exported_only_if_a_step_can_repeat_it(cut, manual, cut_steps, heal_steps):
    situation = commands.Situation(FIVE, {}, hurts_disks=False, manual=manual)
    order = commands.observed_order(cut, situation)
    assert (order.step.action, order.file) == (cut, cut_steps)
    situation.in_force[cut.name] = commands.InForce(cut, order.file)
    assert commands.observed_order(do.Heal((cut.name,)), situation).file == heal_steps


def second_cut(cut: do.Cut, argument: Any, members: tuple[str, ...] = FIVE) -> commands.Order:
    """Return the order for a cut while another cut of the same kind is active."""
    first = commands.InForce(cut, ({cut.fault: argument},))
    situation = commands.Situation(members, {}, hurts_disks=False, in_force={"first": first})
    (order,) = commands._cut(commands.Order(Step(cut), ({cut.fault: argument},)), cut, situation)
    return order


@pytest.mark.parametrize(
    ("cut", "argument", "name"),
    [
        (do.Cut.isolation("isolate", "n2", FIVE), "n2", "isolate n2"),
        (do.Cut.link("cut", "n4", "n2", FIVE), ["n4", "n2"], "cut n2-n4"),
    ],
)
def test_second_cut_is_exported_with_its_name(cut: do.Cut, argument: Any, name: str) -> None:
    order = second_cut(cut, argument)
    assert order.file == ({cut.fault: argument, "name": name},)
    assert read_step(order.file[0], Names(FIVE, ())) == order.step
