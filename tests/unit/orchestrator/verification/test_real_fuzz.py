"""The parts of ``fuzz --world`` that need no cluster: plan, workload, log files and options."""

import json
import subprocess
import tracemalloc
from collections import Counter
from itertools import islice, takewhile

import pytest
from click.testing import CliRunner

from node.wire.paxos_pb2 import InstanceStatus, LearnedValue
from orchestrator.cli.main import app
from orchestrator.results.journal import Journal
from orchestrator.utils.errors import LabError
from orchestrator.verification.real_fuzz.plan import (
    CRASHES,
    KINDS,
    PROCESS_FAULTS,
    Fault,
    plan_faults,
    steps_of,
)
from orchestrator.verification.real_fuzz.streamed_log import StreamedLog, merged
from orchestrator.verification.real_fuzz.workload import Proposals
from paxos.rng import Rng
from paxos.runner.outcomes import ClientAnswer
from tests.support.paths import ROOT

NODES = ("n1", "n2", "n3", "n4", "n5")


def plan(seed, seconds, members=NODES, rate=5):
    """Return the faults that start in the first seconds of a run."""
    faults = plan_faults(seed, members, rate)
    return list(takewhile(lambda fault: fault.start_ms < seconds * 1000, faults))


def test_plan_has_replacements_only_on_request():
    members = ("n1", "n2", "n3")
    assert "replace" not in {fault.kind for fault in islice(plan_faults(1, members, 5), 100)}
    faults = islice(plan_faults(1, members, 5, replaces=True), 100)
    assert {len(fault.nodes) for fault in faults if fault.kind == "replace"} == {1}


def test_plan_changes_the_voters_only_on_request():
    assert "reconfigure" not in {fault.kind for fault in plan(1, 60)}
    faults = islice(plan_faults(1, NODES, 5, reconfigures=True), 100)
    assert "reconfigure" in {fault.kind for fault in faults}


def test_seed_fixes_the_plan():
    """The pinned fault shows that the plan is the same in every process."""
    assert plan(1, 60) == plan(1, 60) != plan(2, 60)
    assert plan(1, 1)[0] == Fault(number=1, kind="pause", nodes=("n2",), start_ms=66, end_ms=103)


@pytest.mark.parametrize("rate", [1, 5, 20])
def test_plan_has_every_kind_at_the_requested_rate(rate):
    """A long absence stays long, although other faults get shorter at a higher rate."""
    faults = plan(1, 600, rate=rate)
    assert {fault.kind for fault in faults} == set(KINDS)
    assert len(faults) == pytest.approx(600 * rate, rel=0.1)
    assert all(f.end_ms - f.start_ms >= 5_000 for f in faults if f.kind == "long_absence")


@pytest.mark.parametrize("count", [3, 4, 5, 9])
@pytest.mark.parametrize("rate", [1, 5, 100])
def test_faults_overlap_but_a_node_has_one_process_fault_at_a_time(count, rate):
    """Otherwise the plan could pause a node that is down, or start one that runs."""
    members = tuple(f"n{number}" for number in range(1, count + 1))
    active, most, now_ms = set(), 0, 0
    for step in islice(steps_of(plan_faults(count, members, rate)), 4_000):
        assert step.at_ms >= now_ms
        assert step.fault.nodes
        now_ms = step.at_ms
        (active.remove if step.heals else active.add)(step.fault)
        hit = [node for fault in active if fault.kind in PROCESS_FAULTS for node in fault.nodes]
        assert len(hit) == len(set(hit))
        most = max(most, len(active))
    assert most >= 3


def test_restarts_do_not_make_the_log_grow_quadratically():
    """Each restart logs every instance so far, and their number grows with time."""

    def recovered(seconds):
        return sum(f.start_ms * len(f.nodes) for f in plan(1, seconds) if f.kind in CRASHES)

    assert 1.5 < recovered(3_600) / recovered(1_800) < 2.5


class FakeNodes:
    """Nodes that all give one answer, and have learned the given instances."""

    def __init__(self, answer):
        self.answer, self.proposed, self.learned = answer, [], {}

    def propose(self, _node, instance, value, *_):
        """Record a proposal."""
        self.proposed.append((instance, value))
        return self.answer

    def status(self, node):
        """Return a node's learned instances."""
        learned = LearnedValue(value=b"v")
        return [InstanceStatus(instance=n, learned=learned) for n in self.learned.get(node, ())]


def test_clients_compete_for_instances_with_unique_values():
    """Equal values would hide a disagreement."""
    nodes, rng = FakeNodes(ClientAnswer("ok", "v")), Rng(1)
    workload = Proposals(NODES, nodes, Journal(lambda _: None))
    assert {workload.request("n1", rng) for _ in range(200)} == {"chosen"}
    proposals = Counter(instance for instance, _ in nodes.proposed)
    assert set(proposals) == set(range(1, workload.instance_count + 1))
    assert sum(count > 1 for count in proposals.values()) > 20
    assert len({value for _, value in nodes.proposed}) == 200


def test_workload_is_finished_only_when_every_node_has_learned_every_instance():
    nodes = FakeNodes(
        ClientAnswer(
            "unknown", reason="UNAVAILABLE: refused", details={"error_code": "UNAVAILABLE"}
        )
    )
    workload = Proposals(("n1", "n2"), nodes, Journal(lambda _: None))
    assert [workload.request_decision("n1") for _ in range(2)] == ["unavailable"] * 2
    assert workload.finish() == (6, "undecided instances: 2 (the first is 1)")
    nodes.answer, nodes.learned = ClientAnswer("ok", "v"), {"n1": [1, 2], "n2": [1]}
    assert workload.finish() == (1, "instances that n2 has not learned: 1 (the first is 2)")
    nodes.learned["n2"].append(2)
    assert workload.finish() == (0, "")


def event(node, seq, at_ns, name="link_up", **fields):
    """Return an event of a node's first incarnation."""
    head = {"v": 1, "node": node, "incarnation": 1, "seq": seq, "at_ns": at_ns, "event": name}
    return head | fields


def test_merge_puts_causes_first_when_clocks_differ():
    """A cause that is not in the log delays nothing."""
    logs = [
        [event("n1", 1, 50), event("n1", 2, 60)],
        [event("n2", 1, 5), event("n2", 2, 10, cause="n1/1/1"), event("n2", 3, 70, cause="n9/1/1")],
        [event("orchestrator", 1, 1, behind=["n2/1/2"])],
    ]
    rows = merged([json.dumps(line).encode() for line in log] for log in logs)
    assert [json.loads(row)["at_ns"] for row in rows] == [5, 50, 10, 1, 60, 70]


def test_log_starts_at_the_marker_and_keeps_no_events_in_memory(tmp_path):
    """Keeping these events would take more than twice the limit."""
    log = StreamedLog(tmp_path, ["n1"], "run")
    log.put([event("n1", 1, 1, peer="n2")])
    log.put([event("n1", 2, 2, "gate_changed", rules=[], identity="run")])
    # pathlib interns new names, which could resize the table of all interned strings meanwhile.
    paths = {name: tmp_path / f"{name}.jsonl" for name in ("n1", "orchestrator", "events")}
    tracemalloc.start()
    try:
        for seq in range(3, 5_000):
            log.put([event("n1", seq, seq, peer="n2")])
        log.close()
        log.write_merged()
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    rows = paths["events"].read_bytes().splitlines()
    assert [json.loads(row)["seq"] for row in rows] == list(range(2, 5_000))
    assert peak < 600_000


@pytest.mark.parametrize(
    ("words", "error"),
    [
        ("--world local --seeds 1..3", "--seeds applies only to the simulator"),
        ("--world local --jobs 2", "--jobs applies only to the simulator"),
        ("--world docker --recover", "--recover applies only to the simulator"),
        ("--seed 0", "--seed applies only to real nodes"),
        ("--world sim --rate 2", "--rate applies only to real nodes"),
        ("--clients 2", "--clients applies only to real nodes"),
        ("--world local --rate nan", "--rate must be a number"),
        ("--world local --time inf", "--time must be a finite number"),
        ("--world local --variant nothing", "nothing"),
    ],
)
def test_unsuitable_option_is_refused(words, error, tmp_path):
    result = CliRunner().invoke(app, f"fuzz {words}", env={"PAXOS_LAB_HOME": str(tmp_path)})
    assert isinstance(result.exception, LabError)
    assert error in str(result.exception)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("variant", "flags"),
    [
        ("new-disk-votes", (True, False)),
        ("edited-lists", (False, True)),
        ("no-sessions", (False, False)),
    ],
)
def test_variant_that_needs_replacements_or_changes_gets_them(
    variant, flags, tmp_path, monkeypatch
):
    """Without them, such a variant behaves correctly and the run passes."""

    def stop(options, *_):
        raise LabError(str((options.replaces, options.reconfigures)))

    monkeypatch.setattr("orchestrator.verification.real_fuzz.command._record", stop)
    words = f"fuzz --protocol multi --world local --variant {variant}"
    result = CliRunner().invoke(app, words, env={"PAXOS_LAB_HOME": str(tmp_path)})
    assert str(result.exception) == str(flags)


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ("TIME=5", "--time '5'"),
        ("WORLD=sim TIME=5", "--time '5'"),
        ("WORLD=local TIME=5 SEED=1", "--world 'local' --seed '1' --time '5'"),
    ],
)
def test_make_passes_only_a_real_world_from_its_command_line(variables, expected):
    """An exported WORLD had no effect on `make fuzz` in earlier releases."""
    words = ["env", "-u", "MAKEFLAGS", "WORLD=docker", "make", "-n", "fuzz", *variables.split()]
    printed = subprocess.run(words, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    line = next(row for row in printed.splitlines() if "paxos-lab fuzz" in row)
    assert line.split()[2:] == expected.split()
