"""The steps ``add`` and ``remove``, on a simulated cluster of five nodes."""

from dataclasses import replace

import pytest

from orchestrator.scenarios.slips.search import find_slips
from paxos.events import problems
from paxos.multi_protocol.limits import LIMITS, Limits
from paxos.runner.backend import SECOND
from paxos.runner.errors import StepFailed
from paxos.runner.multi.leader import _may_lack_quorum
from paxos.runner.multi.replace_interface import VOTERS_READ_KEY
from paxos.runner.multi.steps import logged_epoch
from paxos.runner.multi.voters import current_voters
from paxos.runner.step_executor import StepExecutor
from paxos.simulator.multi.backend import MultiSimulatedBackend
from paxos.simulator.multi.replace_actions import SimulatedReplacing
from paxos.simulator.multi.world import MultiWorld
from tests.support.multi.transcripts import run_of, scenario_of, unmet

ALL = ("n1", "n2", "n3", "n4", "n5")
SHRINK = {"remove": ["n4", "n5"]}


def put(at, value="apple"):
    return {"put": {"key": "fruit", "value": value, "at": at}}


class Lab:
    """A cluster with one write and the leader n1, whose steps a test gives one at a time."""

    def __init__(self, *steps, has_pre_vote=True, limits=LIMITS):
        self.world = MultiWorld(1, 5, limits=limits)
        self.world.has_pre_vote = has_pre_vote
        self.backend = MultiSimulatedBackend(self.world)
        self.executor = StepExecutor(self.backend, {})
        self.world.run()
        self.do(put("n1"), {"applied": {}}, *steps)

    def do(self, *steps):
        """Perform steps, and return the last operation."""
        for step in scenario_of(*steps, nodes=5).steps:
            self.executor.tick_and_run(0, step)
        return self.executor.operations.all[-1]

    @property
    def voters(self):
        return current_voters(self.backend)

    def events(self, name):
        return [event for event in self.world.lines if event["event"] == name]

    def sent_changes(self):
        received = (c for event in self.events("commands_received") for c in event["commands"])
        return [command["value"] for command in received if command["op"] == "voters"]

    def assert_safe(self):
        verdict = self.world.verdict()
        assert (verdict.violations, verdict.unknown) == ((), ())
        assert not [problem for event in self.world.lines for problem in problems(event)]


@pytest.mark.parametrize("has_pre_vote", [True, False])
def test_removed_leader_serves_clients_and_votes_again_once_it_is_added(has_pre_vote):
    lab = Lab({"remove": ["n1", "n2"]}, {"kill": "n3"}, has_pre_vote=has_pre_vote)
    assert lab.do(put("n1", "pear")).outcome == "ok"
    assert lab.events("leader_elected")[-1]["acceptors"] == ["n4", "n5"]
    lab.do({"add": ["n1", "n2"]}, {"kill": "n4"})
    assert lab.do({"get": {"key": "fruit", "at": "n2"}}).reply_value == "pear"
    assert lab.voters == ALL
    assert "voters" not in lab.events("slot_opened")[-1]
    lab.assert_safe()


def test_step_ends_once_the_new_voters_have_chosen_its_read():
    lab = Lab(SHRINK)
    last = lab.events("slot_opened")[-1]
    assert last["voters"] == ["n1", "n2", "n3"]
    assert [command["key"] for command in last["commands"]] == [VOTERS_READ_KEY]


def test_spares_survive_a_power_loss_of_all_nodes():
    lab = Lab(SHRINK, {"power_loss": "all"}, {"start": ["n2", "n3"]})
    assert lab.do({"get": {"key": "fruit", "at": "n2"}}).reply_value == "apple"
    lab.do({"start": "all"}, {"get": {"key": "fruit", "at": "n5"}})
    assert not lab.world.processes[5].replica.learner.votes
    lab.assert_safe()


def test_spare_takes_a_lock_and_watches_a_key():
    lab = Lab(SHRINK)
    watch = lab.do({"watch": {"key": "fruit", "at": "n5", "revision": 4, "background": True}})
    assert lab.do({"lock": {"key": "door", "holder": "alice", "at": "n4"}}).outcome == "ok"
    lab.do({"remove": "n1"}, put("n2", "pear"), put("n2", "plum"))
    lab.backend.until(lambda: watch.outcome, lab.backend.deadline(1))
    assert watch.outcome == "ok"
    assert len(lab.world.processes[4].replica.learner.store.leases) == 1
    lab.assert_safe()


@pytest.mark.parametrize(
    ("before", "step", "limit_s"),
    [
        ([SHRINK], {"remove": ["n1", "n2", "n3"]}, 0),
        ([SHRINK], {"remove": {"nodes": ["n1", "n2", "n3"], "at": "n1"}}, 0),
        ([{"kill": "n2"}], {"remove": {"nodes": "n5", "at": "n2"}}, 0),
        ([{"kill": ["n1", "n2"]}], SHRINK, 0),
        ([{"pause": ["n1", "n2"]}], SHRINK, 0),
        ([{"new_disk": "n2"}, {"new_disk": "n3"}], SHRINK, 0),
        ([SHRINK, {"kill": ["n1", "n2"]}], {"add": ["n4", "n5"]}, 0),
        ([{"kill": "all"}], SHRINK, 0),
        ([{"partition": [["n2", "n3"], ["n1", "n4", "n5"]]}], SHRINK, 7),
        ([{"partition": [["n1", "n2"], ["n3", "n4"], ["n5"]]}], SHRINK, 7),
    ],
)
def test_refusal_is_quick_and_sends_nothing(before, step, limit_s):
    lab = Lab(*before)
    sent = lab.sent_changes()
    with pytest.raises(StepFailed):
        lab.do(step)
    operation = lab.executor.operations.all[-1]
    assert operation.outcome == "failed"
    assert operation.ended_ns - operation.invoked_ns <= (limit_s + 0.1) * SECOND
    assert lab.sent_changes() == sent


def test_change_passes_an_isolated_leader():
    lab = Lab({"isolate": "n1"}, {"remove": ["n1", "n2"]})
    assert lab.voters == ("n3", "n4", "n5")
    lab.assert_safe()


def test_node_of_an_older_release_makes_the_change_be_refused(monkeypatch):
    lab = Lab()
    states = SimulatedReplacing(lab.world).own_states()
    states["n5"] = replace(states["n5"], knows_spares=False)
    monkeypatch.setattr(SimulatedReplacing, "own_states", lambda _: states)
    with pytest.raises(StepFailed, match="n5"):
        lab.do({"remove": "n4"})
    assert not lab.sent_changes()


def test_change_that_was_sent_is_never_reported_as_refused():
    lab = Lab()
    change = lab.do({"remove": {"nodes": "n5", "background": True, "timeout_ms": 9000}})
    lab.backend.until(lab.sent_changes, lab.backend.deadline(1))
    lab.do({"partition": [["n1", "n2"], ["n3", "n4"], ["n5"]]})
    lab.backend.until(lambda: change.outcome, lab.backend.deadline(15))
    assert change.outcome == "unknown"


def test_concurrent_changes_both_take_effect_and_can_be_awaited():
    changes = [{"remove": {"nodes": n, "name": n, "background": True}} for n in ("n4", "n5")]
    lab = Lab(*changes, {"await": ["n4", "n5"]})
    assert lab.voters == ALL[:3]


def test_concurrent_changes_never_remove_the_last_voter():
    changes = [{"remove": {"nodes": n, "name": n, "background": True}} for n in ("n1", "n2")]
    lab = Lab({"remove": ["n3", "n4", "n5"]}, *changes, {"await": ["n1", "n2"]})
    assert sorted(op.outcome for op in lab.executor.operations.all[-2:]) == ["failed", "ok"]
    assert len(lab.voters) == 1


@pytest.mark.parametrize("step", [{"add": "n1"}, {"remove": {"nodes": "n5", "at": "n1"}}])
def test_change_without_effect_sends_nothing_and_says_so(step):
    lab = Lab(SHRINK)
    operation = lab.do(step)
    assert (operation.outcome, bool(operation.reason)) == ("ok", True)
    assert len(lab.sent_changes()) == 1


def test_only_fewer_than_three_voters_get_a_warning():
    lab = Lab()
    assert not lab.do(SHRINK).reason
    assert lab.do({"remove": "n3"}).reason


def test_scenario_file_gets_a_warning_without_effect_and_a_note_below_three():
    run = run_of(scenario_of({"add": "n1"}, {"remove": "n3"}, {"remove": "n3"}, {"add": "n3"}))
    assert not unmet(run)
    slips = find_slips(run.scenario, run.backend.members, run.backend.events())
    levels = [(slip.path[1], slip.level) for slip in slips]
    assert levels == [(0, "warning"), (1, "note"), (2, "warning")]


@pytest.mark.parametrize(("node", "dead"), [("n3", ["n4", "n5"]), ("n5", ["n3", "n4"])])
def test_replacement_needs_only_a_majority_of_the_voters(node, dead):
    lab = Lab(SHRINK, {"kill": dead}, {"replace": node})
    assert lab.events("replacement_finished")[-1].get("spare", False) == (node == "n5")
    assert lab.voters == ALL[:3]
    assert lab.do(put(node)).outcome == "ok"
    lab.assert_safe()


@pytest.mark.parametrize(
    "before",
    [
        [SHRINK, {"kill": "n2"}],
        [{"remove": ["n3", "n4", "n5"]}],
        [{"remove": {"nodes": ["n3", "n4", "n5"], "background": True}}],
    ],
    ids=["spares-do-not-count", "two-voters", "during-a-change"],
)
def test_replacement_that_could_strand_the_voters_is_refused(before):
    lab = Lab(*before)
    with pytest.raises(StepFailed):
        lab.do({"replace": "n1"})
    assert not lab.events("disk_changed")


def test_hint_about_a_cut_off_leader_counts_only_voters():
    lab = Lab(SHRINK, {"partition": [["n1", "n4", "n5"], ["n2", "n3"]]})
    assert _may_lack_quorum(lab.backend, lab.executor.faults, "n1")
    assert not _may_lack_quorum(lab.backend, lab.executor.faults, "n2")


OLD_DISK = [{"replace": "n5"}, {"kill": "n5"}, {"restore_disk": "n5"}]


@pytest.mark.parametrize(
    "before",
    [
        [*OLD_DISK, {"start": "n5"}],
        OLD_DISK,
        [{"new_disk": "n5"}],
        [{"new_disk": "n5"}, {"kill": "n5"}],
        [{"kill": "n5"}, {"disk_fault": {"node": "n5", "fault": "lose"}}],
    ],
    ids=["old", "old-and-down", "not-admitted", "not-admitted-and-down", "lost"],
)
def test_spare_without_its_voting_disk_is_added_only_after_a_replacement(before):
    lab = Lab(SHRINK, *before)
    sent = lab.sent_changes()
    with pytest.raises(StepFailed, match="Replace n5"):
        lab.do({"add": ["n4", "n5"]})
    assert lab.sent_changes() == sent
    lab.do({"replace": "n5"}, {"add": ["n4", "n5"]})
    assert lab.voters == ALL
    lab.assert_safe()


def test_stopped_spare_with_its_voting_disk_can_be_added():
    assert Lab(SHRINK, {"kill": "n5"}, {"add": "n5"}).voters == ALL[:3] + ALL[4:]


@pytest.mark.parametrize("slot_count", [2, 3, 4, 5])
def test_changes_and_replacements_succeed_while_full_epochs_end(slot_count):
    lab = Lab(limits=Limits(epoch_slot_count=slot_count))
    for step, voters in (
        (SHRINK, ALL[:3]),
        ({"replace": "n2"}, ALL[:3]),
        ({"add": ["n4", "n5"]}, ALL),
        ({"replace": "n2"}, ALL),
    ):
        assert lab.do(step).outcome == "ok"
        assert lab.voters == voters
    assert lab.world.processes[2].replica.learner.votes
    assert lab.events("epoch_started")[-1]["epoch"] > 4
    lab.assert_safe()


@pytest.mark.parametrize(("step", "action"), [(SHRINK, "set_voters"), ({"replace": "n2"}, "admit")])
def test_command_that_a_full_epoch_outdates_is_sent_again(step, action, monkeypatch):
    lab = Lab(limits=Limits(epoch_slot_count=12))
    send, replies = getattr(SimulatedReplacing, action), []

    def send_after_the_epoch(actions, via, *arguments):
        *subject, epoch, timeout_s, answer = arguments

        def on_reply(has_effect):
            replies.append(has_effect)
            answer(has_effect)

        def on_state(state):
            if state.epoch == 0:
                actions.read_through(via, timeout_s, on_state)
            else:
                send(actions, via, *subject, epoch, timeout_s, on_reply)

        actions.read_through(via, timeout_s, on_state)

    monkeypatch.setattr(SimulatedReplacing, action, send_after_the_epoch)
    assert lab.do(step).outcome == "ok"
    assert replies == [False, True]
    lab.assert_safe()


def test_admit_step_names_the_current_one_of_short_epochs():
    lab = Lab(put("n1"), put("n1"), {"new_disk": "n2"}, limits=Limits(epoch_slot_count=3))
    assert logged_epoch(lab.backend) == lab.world.processes[1].replica.learner.epoch == 1
