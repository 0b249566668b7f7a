"""The scenario runner logs and times steps alike in every world, and reports missing features."""

import contextlib
import re

import pytest

from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.runner import Runner
from orchestrator.utils.paths import LabPaths
from paxos import simulator
from paxos.events import narrate
from paxos.runner.backend import Backend
from paxos.runner.errors import NotPossible
from paxos.runner.run import Player
from paxos.runner.script import AtEvent, TimedCommand
from paxos.scenario import Step, parse, verbs
from paxos.scenario import model as do
from paxos.scenario.verb import Place, Role
from paxos.simulator.backend import SimulatedBackend
from paxos.simulator.player import play

RULES = [
    {
        name: {"name": name, "from": "n1", "to": "n2"}
        | {field.name: 5 for field in verb.fields if field.schema.get("type") == "integer"}
        # Nothing of that kind is sent, so nothing depends on who is faster.
        | ({} if name == "cut_one_way" else {"kinds": "accept"})
    }
    for name, verb in verbs.VERBS.items()
    if verb.action is do.GateRule
]
STEPS = [
    *RULES,
    {"heal": "all"},
    {"partition": [["n1", "n2"], ["n3"]]},
    {"isolate": "n1"},
    {"cut": ["n2", "n3"]},
    {"heal": "all"},
    {"pause": ["n2", "n3"]},
    {"configure": {"patience_ms": 777}},
    {"resume": ["n2", "n3"]},
    {"disk_fault": {"node": "n3", "fault": "tear"}},
    {"kill": "n1"},
    {"stop": "n2"},
    {"power_loss": "n3"},
    {"start": "all"},
    {"failpoint": {"node": "n3", "point": "after_sync", "kind": "prepare", "power": True}},
    {"disk_fault": {"node": "n2", "fault": "fail_sync"}},
    {"propose": {"at": "n1", "value": "apple", "background": True}},
    {"exits": {"node": "n3"}},
    {"exits": {"node": "n2", "code": 4}},
    {"start": "n2"},
    {"disk_fault": {"node": "n3", "fault": "corrupt"}},
    {"refuses": "n3"},
    {"kill": "n2"},
    {"disk_fault": {"node": "n2", "fault": "lose"}},
    {"hold": {"name": "none", "kinds": "learn"}},
    {"release": {"name": "none", "first": 1}},
]


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    """Every fault, and a last step that fails: in virtual time, and on real processes."""
    steps = [{**step, "limit_s": 120} for step in STEPS]
    ends = {"fact": "it ends", "lines": {"event": "run_finished"}}
    words = {"title": "All", "predict": "how?", "notice": "words.", "must_happen": [ends]}
    scenario = parse("all", {"version": 1, "nodes": 3, "steps": steps, "expectations": [], **words})
    cluster = LocalCluster(
        LabPaths(tmp_path_factory.mktemp("home")), plan_run(scenario, "local", 3).spec
    )
    with contextlib.closing(cluster), contextlib.closing(Clients(cluster)) as clients:
        cluster.open()
        repair_cluster(cluster, clients)
        return play(scenario, 3, 1).record, Runner(cluster, clients).record_run(scenario, "run")


def faults_of(run):
    """Each fault's sentence and detail, without the evidence that is a world's own."""
    own = {"pause", "stop", "power_loss", "disk_fault", "kill"}
    return [
        (narrate(event | {"evidence": "so"} if event["fault"] in own else event), event["detail"])
        for event in run.backend.logs()["orchestrator"]
        if event["event"] in {"fault_applied", "fault_undone"}
    ]


def test_every_fault_is_logged_identically_in_every_world(runs):
    faults = {name for name, verb in verbs.allowed(Place.FILE).items() if verb.role is Role.FAULT}
    assert faults <= {name for step in STEPS for name in step}
    virtual, real = map(faults_of, runs)
    assert len(virtual) > len(STEPS)
    assert virtual == real


def test_real_processes_keep_the_released_evidence_text(runs):
    """A stored scenario may wait for it, as `partition` does."""
    events = runs[1].backend.logs()["orchestrator"]
    logged = {re.split("[:;]", event.get("evidence", ""))[0] for event in events}
    assert logged >= {
        "SIGSTOP, the kernel shows it stopped (state T)",
        "SIGCONT, the kernel shows it running",
        "exit code 0 (it ended by itself)",
        "exit code 137 (SIGKILL), what was not synced is undone",
        "of what its next power loss takes, the first byte stays",
        "one byte of its last record is another",
        "its directory is empty",
    }


def test_failed_step_has_the_same_reason_in_every_world(runs):
    reason = (
        f"step {len(STEPS)}: cannot release 1 messages: 1 of them are not held; "
        "wait for message_held first"
    )
    assert {run.failure for run in runs} == {reason}


def test_a_real_node_that_was_paused_gets_the_settings_that_it_missed(runs):
    changes = [e for e in runs[1].backend.logs()["n2"] if e["event"] == "settings_changed"]
    assert (changes[0]["incarnation"], changes[0]["settings"]["patience_ms"]) == (1, 777)


class Bare(SimulatedBackend):
    """A backend with only the methods that the interface requires."""

    name = "bare"
    links, control, disks, manual_control = (
        Backend.links,
        Backend.control,
        Backend.disks,
        Backend.manual_control,
    )
    line_count, wait_for_progress = Backend.line_count, Backend.wait_for_progress


def backend_of(kind):
    cluster = simulator.World(1, 3)
    cluster.run()
    return kind(cluster, {"fruit": 1})


@pytest.mark.parametrize(
    ("action", "what"),
    [
        (do.GateRule("hold", "late"), "inject network faults"),
        (do.Failpoint("n1", "after_sync", "", "fruit"), "give its nodes settings or failpoints"),
        (do.Command("power_loss", ("n1",)), "inject disk faults"),
        (do.Fire("n1", "patience", "fruit"), "deliver messages or fire timers"),
    ],
)
def test_backend_reports_missing_features_before_the_first_step(action, what):
    backend = backend_of(Bare)
    steps = [Step(do.Command("kill", ("n3",))), Step(do.Propose("apple", "n1", "apple", "fruit"))]
    player = Player(backend)
    with pytest.raises(NotPossible, match=f"the world 'bare' cannot {what}"):
        player.run_until_failure([*steps, Step(action)])
    assert backend.logs() == {}
    assert player.run_until_failure(steps) is None
    assert player.executor.operations.named("apple").reply_value == "apple"


@pytest.mark.parametrize("kind", [SimulatedBackend, Bare])
def test_scheduled_command_runs_at_its_event(kind):
    backend = backend_of(kind)
    player = Player(backend)
    script = [
        TimedCommand(Step(do.Propose("apple", "n1", "apple", "fruit", background=True))),
        TimedCommand(Step(do.Heal(), "midway"), AtEvent(20, 1_000)),
        TimedCommand(Step(do.Heal(), "at rest"), AtEvent(10_000, 1_000)),
    ]
    player.run_when_due(script, player.announce_and_run)
    events = [event["event"] for event in backend.events().all]
    assert 20 <= events.index("step_started") < events.index("value_learned")
    assert events[-1] == "step_started"
