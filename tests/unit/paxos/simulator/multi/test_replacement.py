"""The replacement of a node's disk, on a simulated cluster."""

from dataclasses import replace
from itertools import count

import pytest

from paxos.checker import OK, check_lines
from paxos.events import problems
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.runner.backend import SECOND
from paxos.runner.errors import StepFailed
from paxos.runner.multi import replace_interface
from paxos.runner.multi.replace_interface import DiskState, NodeState
from paxos.runner.multi.replace_procedure import NoQuorum, Replacement, is_worth_keeping
from paxos.runner.step_executor import StepExecutor
from paxos.scenario.multi.actions import Replace
from paxos.simulator.multi.backend import MultiSimulatedBackend
from paxos.simulator.multi.replace_actions import SimulatedReplacing
from paxos.simulator.multi.world import MultiWorld
from tests.support.multi.transcripts import events_of, run_of, scenario_of, transcript_of, unmet
from tests.support.thorough import THOROUGH

PUT = {"put": {"key": "fruit", "value": "apple", "at": "n1"}}
LOSE_N3 = ({"kill": "n3"}, {"disk_fault": {"node": "n3", "fault": "lose"}})


class Lab:
    """A cluster of three nodes with one write, whose steps a test gives one at a time."""

    def __init__(self, *steps):
        self.world = MultiWorld(1, settings={"checkpoint_slot_count": 2})
        self.backend = MultiSimulatedBackend(self.world)
        self.executor = StepExecutor(self.backend, {})
        self.world.run()
        self.do(PUT, {"applied": {}}, *steps)

    def do(self, *steps):
        """Perform steps, given as in a scenario file."""
        for step in scenario_of(*steps).steps if steps else ():
            self.executor.tick_and_run(0, step)

    def begin(self, node="n3", **options):
        """Begin a replacement in the background, and return it."""
        attempt = Replacement(self.backend, self.executor.faults, Replace(node, **options))
        attempt.begin()
        return attempt

    def disk(self, node="n3"):
        """Return what a disk holds."""
        return SimulatedReplacing(self.world).inspect_disk(node)

    def changes(self):
        """Return what has happened to the disks so far."""
        return [event["change"] for event in self.world.lines if event["event"] == "disk_changed"]

    def assert_n3_votes(self):
        """Only n1 and n3 are left after a power loss, and they still have the write."""
        self.do({"power_loss": "all"}, {"start": ["n1", "n3"]})
        self.do({"get": {"key": "fruit", "at": "n3"}})
        assert self.executor.operations.all[-1].reply_value == "apple"
        assert not self.world.verdict().violations


def test_step_runner_repeats_the_constants_of_the_protocol():
    """It may not import them."""
    assert replace_interface.ORIGINAL_DISK == ORIGINAL_DISK


class TestInterruptions:
    @pytest.mark.parametrize(
        "victims",
        [(), ("n1", "n2", "n3"), *([("n3",), ("n1",), ("n2",)] if THOROUGH else [])],
        ids=" ".join,
    )
    def test_rerun_succeeds_after_a_stop_at_any_moment_of_the_admission(self, victims):
        """The command is killed, and the victims lose power, after each step of the simulator."""
        votes = set()
        for step_count in count(0, 1 if THOROUGH else 3):
            lab = Lab(*LOSE_N3)
            attempt = lab.begin()
            for _ in range(step_count):
                if not attempt.operation.outcome:
                    lab.backend.wait_for_progress(lab.world.now_ns + SECOND)
            if attempt.operation.outcome:
                break
            attempt.end("unknown", "killed")
            for victim in victims:
                lab.world.nodes[int(victim[1])].lose_power()
            had_vote = lab.disk().has_vote
            lab.do(*({"start": node} for node in victims if node != "n3"), {"replace": "n3"})
            if "n3" in victims:
                # A node that stays up can finish by itself, and is then replaced a second time.
                assert (lab.disk().name == attempt.disk) is not had_vote
            votes.add(had_vote)
            lab.assert_n3_votes()
        assert attempt.operation.outcome == "ok"
        assert lab.disk().has_vote
        assert votes == {True, False}

    @pytest.mark.parametrize("is_after", [False, True])
    @pytest.mark.parametrize(
        "action", ["read_through", "inspect_disk", "install_new_disk", "admit"]
    )
    def test_rerun_succeeds_after_an_interrupt_at_any_action(self, action, is_after, monkeypatch):
        """Ctrl-C arrives just before or after an action, while a sound disk is being replaced."""
        lab, original = Lab(), getattr(SimulatedReplacing, action)

        def interrupted(*arguments):
            if is_after:
                original(*arguments)
            raise KeyboardInterrupt

        with monkeypatch.context() as patch:
            patch.setattr(SimulatedReplacing, action, interrupted)
            with pytest.raises(KeyboardInterrupt):
                lab.do({"replace": "n3"})
        lab.do({"replace": "n3"})
        assert lab.disk().name != ORIGINAL_DISK
        lab.assert_n3_votes()

    def test_rerun_keeps_a_sound_new_disk_and_replaces_a_damaged_one(self):
        """An admit of the earlier attempt may still be chosen, and it names that disk."""
        lab = Lab({"new_disk": "n3"}, {"replace": "n3"})
        assert lab.changes() == ["new", "kept"]
        lab = Lab({"new_disk": "n3"}, *LOSE_N3, {"replace": "n3"})
        assert lab.changes() == ["new", "new"]

    def test_attempt_is_not_done_until_the_new_disk_has_its_checkpoint(self):
        """The admission alone is not enough. The attempt times out, and a rerun finishes it."""
        lab = Lab(*LOSE_N3, {"isolate": "n3"})
        with pytest.raises(StepFailed, match=r"n3 has not caught up.*replace n3 again"):
            lab.do({"replace": {"node": "n3", "timeout_ms": 3000}})
        assert not lab.disk().has_vote
        lab.do({"kill": "n3"}, {"heal": "all"}, {"replace": "n3"})
        assert lab.changes() == ["new", "kept"]
        assert lab.disk().has_vote

    def test_attempt_ends_with_the_run(self):
        run = run_of(scenario_of(PUT, {"replace": {"node": "n3", "background": True}}))
        ends = [e for e in events_of(run) if e["event"] == "replacement_finished"]
        assert [end["outcome"] for end in ends] == ["unknown"]


class TestQuorum:
    @pytest.mark.parametrize(
        ("fault", "reason"),
        [
            ({"kill": "n2"}, "only n1 is running"),
            ({"pause": "n2"}, "only n1 is running"),
            ({"isolate": "n2"}, "only n1 is able to vote"),
            ({"new_disk": "n2"}, "only n1 is able to vote"),
        ],
    )
    def test_replacement_is_refused_without_a_quorum_of_the_others(self, fault, reason):
        """n3's own vote does not count. It keeps its disk, and still serves afterwards."""
        lab = Lab(fault)
        with pytest.raises(NoQuorum, match=reason):
            lab.begin()
        assert lab.disk().name == ORIGINAL_DISK
        lab.do({"put": {"key": "fruit", "value": "pear", "at": "n3"}})
        assert lab.executor.operations.all[-1].outcome == "ok"

    def test_node_whose_vote_made_the_first_check_pass_is_started_again(self):
        """n1 and n2 reach each other only through n3."""
        lab = Lab({"cut": ["n1", "n2"]})
        with pytest.raises(NoQuorum):
            lab.begin()
        assert (lab.world.nodes[3].incarnation, lab.world.nodes[3].up) == (2, True)
        assert lab.disk().name == ORIGINAL_DISK

    def test_two_of_five_nodes_are_replaced_at_once(self):
        """The three others are a quorum for both."""
        steps = [{"new_disk": "n4"}, {"new_disk": "n5"}]
        steps += [{"replace": {"node": n, "name": n, "background": True}} for n in ("n4", "n5")]
        run = run_of(scenario_of(PUT, *steps, {"await": ["n4", "n5"]}, nodes=5))
        assert [op.outcome for op in run.operations.all] == ["ok"] * 3
        assert check_lines(events_of(run)).verdict == OK


class TestOldDisks:
    def test_old_disk_cannot_vote_until_the_new_one_is_back(self):
        """A second restore_disk undoes the first."""
        exchange = {"kill": "n3"}, {"restore_disk": "n3"}, {"start": "n3"}
        put = {"put": {"key": "k", "value": "v", "at": "n1", "timeout_ms": 5000}}
        lab = Lab({"replace": "n3"}, {"kill": "n2"}, *exchange, put, *exchange, put)
        assert [op.outcome for op in lab.executor.operations.all[-2:]] == ["unknown", "ok"]
        assert not lab.world.verdict().violations

    def test_retired_disk_is_never_admitted_again(self):
        """It is sound and has no vote, like the disk of an unfinished replacement."""
        lab = Lab({"replace": "n3"})
        retired = lab.disk().name
        lab.do({"replace": "n3"}, {"kill": "n3"}, {"restore_disk": "n3"})
        assert lab.disk().name == retired
        lab.do({"replace": "n3"})
        assert lab.disk().name != retired
        lab.assert_n3_votes()

    def test_disk_from_an_earlier_epoch_is_kept_only_if_it_cannot_have_been_admitted(self):
        """While the original disk votes, no other disk of the node has ever been admitted."""
        disk = DiskState("new", 0, has_vote=False)
        cluster = NodeState("", 2, {"n3": ORIGINAL_DISK}, ("n1", "n2", "n3"))
        assert is_worth_keeping(disk, "n3", cluster)
        assert not is_worth_keeping(disk, "n3", replace(cluster, voting_disks={"n3": "newer"}))

    @pytest.mark.parametrize(
        ("steps", "reason"), [((), "while it is up"), (({"kill": "n3"},), "never replaced")]
    )
    def test_restore_says_why_it_is_impossible(self, steps, reason):
        with pytest.raises(StepFailed, match=reason):
            Lab(*steps, {"restore_disk": "n3"})


@pytest.mark.parametrize(("node_count", "seed"), [(3, 1), (3, 2), (5, 3)])
def test_no_acknowledged_write_is_lost_when_every_node_is_replaced_under_load(node_count, seed):
    """In the end no original disk is left, and every node has lost power."""
    steps, keys = [], []
    for node in (f"n{number}" for number in range(1, node_count + 1)):
        steps.append({"workload": {"name": f"load-{node}", "operations": 24, "background": True}})
        steps += [{"kill": node}, {"disk_fault": {"node": node, "fault": "lose"}}]
        steps.append({"replace": {"node": node, "name": node, "background": True}})
        for key in (f"{node}-{number}" for number in range(4)):
            keys.append(key)
            steps.append({"put": {"key": key, "value": f"value of {key}", "name": f"put {key}"}})
        steps.append({"await": [node, f"load-{node}"]})
    steps += [{"power_loss": "all"}, {"start": "all"}]
    steps += [{"get": {"key": key, "name": key}} for key in keys]
    expected = [{"answer": {"of": key, "value": f"value of {key}"}} for key in keys]
    settings = {"checkpoint_slot_count": 8}
    scenario = scenario_of(*steps, nodes=node_count, expectations=expected, settings=settings)
    run = run_of(scenario, seed)
    assert unmet(run) == []
    assert {op.outcome for op in run.operations.all} == {"ok"}
    events = events_of(run)
    assert max(event.get("epoch", 0) for event in events) == node_count
    assert check_lines(events).verdict == OK
    assert [problem for event in events for problem in problems(event)] == []
    assert max(map(len, transcript_of(run).splitlines())) <= 80
