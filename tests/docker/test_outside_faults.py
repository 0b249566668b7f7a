"""Faults that are injected with Docker's own commands are shown, recorded, undone and checked."""

# The random commands are printed, so that a failure shows them.
# ruff: noqa: T201

import contextlib
import json
import os
import random
from dataclasses import replace

import psutil
import pytest

from orchestrator.admin.live_client import run_owners
from orchestrator.backends import node_code
from orchestrator.backends.docker.engine import layouts_of
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands.current_code import need_current_code
from orchestrator.harness.network_faults import NetworkFaults
from orchestrator.harness.outside import changes
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.runner.run import Player
from paxos.scenario import model as do
from tests.support.docker_commands import User
from tests.support.docker_lab import lab_of, lab_that_is_up
from tests.support.thorough import THOROUGH
from tests.support.views import assert_views_are_true

pytestmark = pytest.mark.timeout(3_000 if THOROUGH else 600)

HEALTHY = dict.fromkeys(("n1", "n2", "n3"), "running"), set()
STEP_COUNT = 50
SEED = int(os.environ.get("PAXOS_TEST_SEED", "1"))


def end_run(user):
    """End the live run, and return its name and its verdict."""
    (owner,) = run_owners(LabPaths(user.home))
    reply = owner.ask("/live/end")
    assert reply["ok"], reply
    assert reply["exit_code"] in {0, 3}, reply
    assert not any(
        b"Traceback" in path.read_bytes() for path in user.home.glob("state/live/*.stderr")
    )
    return owner.run, json.loads((user.home / "logs" / owner.run / "verdict.json").read_bytes())


def outside(user, run):
    """Return each change that the run logged as made outside the lab, such as `+kill n1`."""
    return [
        f"{'+' if event['event'] == 'fault_applied' else '-'}{event['fault']} {' '.join(event['targets'])}"
        for event in user.events(run)
        if event.get("mechanism") == "outside"
    ]


def assert_agrees_with_docker(user):
    """Compare `status`, and the faults that are active in the log, with `docker inspect`."""
    status, (conditions, broken) = user.lab("status"), user.inspect()
    links = {network for network, _ in broken} - {"control"}
    off_control = {node for network, node in broken if network == "control"}
    removed = {node for node in conditions if conditions[node] == "no container"}
    assert {row["node"]: row["condition"] for row in status["nodes"]} == conditions
    assert {f["cable"] for f in status["faults"] if f["fault"] == "unplugged"} == links
    assert {f["node"] for f in status["faults"] if f["fault"] == "off_control"} == off_control
    listed = {text.split()[0] for text in status["standing"]} & conditions.keys()
    assert listed == {node for node in conditions if conditions[node] != "running"}
    logged, active = dict(HEALTHY[0]), []
    for event in user.events(status["run"]):
        if "fault" in event and event["detail"]:
            change = active.append if event["event"] == "fault_applied" else active.remove
            change((event["fault"], event["targets"][0], event["detail"].get("pairs", [])))
        elif event["event"] == "fault_applied":
            logged[event["targets"][0]] = "paused" if event["fault"] == "pause" else "exited"
        elif event["event"] == "fault_undone":
            logged[event["targets"][0]] = "running"
    logged |= {node: "no container" for fault, node, _ in active if fault == "remove"}
    assert logged == conditions
    assert {node for fault, node, _ in active if fault == "disconnect"} - removed == off_control
    cut = {"-".join(pair) for *_, pairs in active for pair in pairs}
    assert links <= cut
    assert all(removed.intersection(link.split("-")) for link in cut - links)


def mix_commands(user, request):
    """Give random commands, repair the cluster, and check the run."""
    draw = random.Random(f"{user.layout.protocol} {SEED}")
    user.lab(request("n1"))
    for _ in range(STEP_COUNT):
        conditions, broken = user.inspect()
        node = draw.choice(user.layout.members)
        network = draw.choice([name for name, owner in user.addresses if owner == node])
        recreate = "compose up --detach --no-deps --force-recreate"
        rewire = f"network {'' if (network, node) in broken else 'dis'}connect {network}"
        of_docker, of_lab = {
            "running": (
                ["kill", "stop", "restart", "pause", "rm -f", recreate, rewire, rewire, rewire],
                ["kill", "stop", "pause", "restart"],
            ),
            "paused": (["unpause", "kill", "restart", rewire], ["resume"]),
            "exited": (["start", "start", "rm", recreate, rewire], ["start"]),
            "no container": ([recreate], ["start"]),
        }[conditions[node]]
        anytime = [request(node) + " --background", f"isolate {node}", "heal", "drop lossy 20"]
        if draw.random() < 0.55:
            print("docker", command := f"{draw.choice(of_docker)} {node}")
            # Docker refuses some commands, such as a start at an address that is taken.
            user.docker(command, check=False)
        elif draw.random() < 0.5:
            print(command := f"{draw.choice(of_lab)} {node}")
            user.lab(command)
        else:
            print(command := draw.choice(anytime))
            user.lab(command, check=False)
        assert_agrees_with_docker(user)
    for command in ("heal", "resume", "start"):
        user.lab(command, check=False)
    assert user.inspect() == HEALTHY
    for node in user.layout.members:
        user.lab(request(node))
    run, verdict = end_run(user)
    is_lost = any(event["event"] == "log_lost" for event in user.events(run))
    assert verdict["verdict"] == ("unknown" if is_lost else "ok"), verdict
    assert outside(user, run)
    assert_views_are_true(user.home / "logs" / run)
    user.lab(f"scenario {user.home / 'logs' / run / 'scenario.yaml'} --world sim")


def propose(node):
    return f"propose {node} apple --instance new"


@pytest.fixture(scope="class")
def lab(tmp_path_factory):
    with lab_that_is_up(3, tmp_path_factory.mktemp("home")) as new_lab:
        yield new_lab


@pytest.fixture
def user(lab):
    yield User(lab, lab.layout)
    for owner in run_owners(LabPaths(lab.home)):
        owner.ask("/live/end")


def run_disturbed(user, monkeypatch, *steps, **fields):
    """Run a scenario, and give each step's `say` text to Docker. Return the result and the faults."""
    give = Player.announce_and_run

    def give_after_docker(self, number, step, run_step):
        if step.say:
            user.docker(step.say)
        return give(self, number, step, run_step)

    monkeypatch.setattr(Player, "announce_and_run", give_after_docker)
    file = user.home / "disturbed.yaml"
    file.write_text(json.dumps({"version": 1, "title": "T", "nodes": 3, "steps": steps, **fields}))
    with contextlib.closing(Session(LabPaths(user.home), rows=0)) as session:
        result = session.run_and_print(plan_run(read_scenario(file), "docker", 3))
    return result, outside(user, result.folder.name)


def after_docker(command, fault):
    return {"say": command, "wait": {"event": "fault_applied", "fault": fault}}


class TestSingleDecree:
    def test_scenario_shows_survives_and_undoes_docker_commands(self, user, monkeypatch, capsys):
        monkeypatch.setattr(changes, "SHORT_LIMIT_S", 60)
        result, faults = run_disturbed(
            user,
            monkeypatch,
            {"kill": "n2"},
            {"start": "n2"},
            after_docker("network disconnect n1-n3 n3", "cut"),
            after_docker("network disconnect control n3", "disconnect"),
            after_docker("pause n3", "pause"),
            {"propose": {"at": "n1", "value": "apple"}},
        )
        assert faults == ["+cut n1 n3", "+disconnect n3", "+pause n3"]
        assert " ".join(capsys.readouterr().out.split()).count("done outside the lab") == 3
        assert (result.exit_code, user.inspect()) == (0, HEALTHY)

    def test_scenario_stops_waiting_for_a_killed_node(self, user, monkeypatch):
        monkeypatch.setattr(changes, "SHORT_LIMIT_S", 0.5)
        step = {"say": "kill n2", "learned": {"by": "n2"}}
        result, faults = run_disturbed(user, monkeypatch, step)
        assert (
            result.failure == "step 1: stopped waiting after 0.5 s; done outside the lab: kill n2"
        )
        assert (faults, result.exit_code, user.inspect()) == (["+kill n2"], 1, HEALTHY)

    def test_failure_names_the_restart_policy(self, user, monkeypatch):
        monkeypatch.setattr(changes, "SHORT_LIMIT_S", 2)
        user.docker("update --restart unless-stopped n3")
        try:
            result, _ = run_disturbed(
                user,
                monkeypatch,
                {"failpoint": {"node": "n3", "point": "after_sync", "kind": "accept"}},
                {"propose": {"at": "n1", "value": "apple"}},
                {"exits": "n3"},
                {"wait": {"event": "node_ready", "node": "n3", "count": 2}},
            )
        finally:
            user.docker("update --restart no n3")
        assert "restart policy 'unless-stopped'" in result.failure

    def test_node_has_a_message_fault_before_set_gate_arrives(self, user, monkeypatch):
        monkeypatch.setattr(NetworkFaults, "bring_up_to_date", lambda _network, _nodes: None)
        result, _ = run_disturbed(
            user,
            monkeypatch,
            {"pause": "n2"},
            {"kill": "n3"},
            {"hold": {"name": "all", "kinds": "prepare"}},
            {"resume": "n2"},
            {"start": "n3"},
            *({"propose": {"at": n, "value": n, "background": True}} for n in ("n2", "n3")),
            {"wait": {"event": "message_held", "count": 2, "each": "node"}},
        )
        assert (result.failure, result.exit_code) == (None, 0)

    def test_older_code_is_reported_also_for_a_renamed_container(self, user, monkeypatch):
        user.docker("rename n2 paxos-test-renamed")
        try:
            status = user.lab("status")
            assert (status["out"], status["faults"], status.get("warning")) == ([], [], None)
            need_current_code(ClusterSpec("docker", 3))
            edited = {**node_code.current_code(), "paxos/protocol/acceptor.py": "edited"}
            monkeypatch.setattr(node_code, "current_code", lambda: edited)
            assert "acceptor.py" in user.lab("status")["warning"]
            with pytest.raises(LabError, match=r"acceptor\.py"):
                need_current_code(ClusterSpec("docker", 3))
        finally:
            user.docker("rename paxos-test-renamed n2")

    def test_faults_from_before_the_run_are_kept_and_delay_no_command(self, user):
        for command in ("network disconnect n1-n2 n1", "pause n2", "rm -f n3"):
            user.docker(command)
        before = user.inspect()
        run = user.lab(propose("n1") + " --background")["run"]
        assert user.inspect() == before
        assert_agrees_with_docker(user)
        user.lab("resume n2")
        user.lab("start n3")
        assert user.inspect() == (HEALTHY[0], {("n1-n2", "n1")})
        user.lab("heal")
        assert user.inspect() == HEALTHY
        assert end_run(user)[1]["verdict"] == "ok"
        assert outside(user, run) == ["+pause n2", "+stop n3", "+cut n1 n2", "+remove n3"]

    def test_title_names_each_disconnected_link_as_a_cut(self, user):
        user.lab(propose("n1"))
        user.docker("network disconnect n1-n3 n3")
        user.docker("network disconnect n2-n3 n3")
        user.lab("wait fault_applied count=2")
        assert end_run(user)[1]["title"] == "Live: propose apple at n1; cut n1 n3; cut n2 n3"

    def test_every_kill_and_start_is_logged_and_exported(self, lab, user):
        run = user.lab(propose("n1"))["run"]
        for count in (1, 2):
            user.docker("kill n3")
            user.lab(f"wait fault_applied count={count}")
            user.docker("start n3")
            user.lab(propose("n3"))
        user.docker("pause n3")
        name = user.lab("propose n3 pear --instance new --background")["name"]
        user.docker("unpause n3")
        user.lab(f"await {name}")
        user.lab("wait fault_undone fault=pause")
        assert lab.done("logs", "--no-follow", "--last", "500").count("done outside the lab") == 6
        assert end_run(user)[1]["verdict"] == "ok"
        assert outside(user, run) == ["+kill n3", "-kill n3"] * 2 + ["+pause n3", "-pause n3"]
        file = user.home / "logs" / run / "scenario.yaml"
        actions = [step.action for step in read_scenario(file).steps]
        verbs = [action.verb for action in actions if isinstance(action, do.Command)]
        assert verbs == ["kill", "start", "kill", "start", "pause", "resume"]
        lab.done("scenario", str(file), "--world", "sim")

    def test_restarted_nodes_get_the_message_faults_again(self, user):
        user.lab("drop deaf 100 --kinds prepare")
        user.docker("compose restart n1 n2 n3")
        (answer,) = user.lab(propose("n1") + " --timeout-ms 500", check=False)["answers"]
        assert answer["outcome"] == "failed"
        run, verdict = end_run(user)
        restored = {event["of"]: event["faults"] for event in user.events(run) if "faults" in event}
        assert restored == dict.fromkeys(user.layout.members, "deaf")
        assert verdict["verdict"] == "ok"

    def test_swapped_control_addresses_are_repaired_by_heal_and_by_a_scenario(self, lab, user):
        def swap():
            for verb, node in (("dis", "n1"), ("dis", "n2"), ("", "n2"), ("", "n1")):
                user.docker(f"network {verb}connect control {node}")
            assert user.inspect()[1] == {("control", "n1"), ("control", "n2")}

        swap()
        lab.done("scenario", "sizes", "--nodes", "3", "--world", "docker")
        user.lab(propose("n3"))
        swap()
        assert user.lab(propose("n1"), check=False)["exit_code"] == 2
        user.lab("heal")
        assert user.inspect() == HEALTHY
        user.lab(propose("n1"))
        assert end_run(user)[1]["verdict"] == "ok"

    def test_container_that_compose_recreates_is_followed(self, user):
        user.lab("isolate n2")
        user.docker("compose up --detach --no-deps --force-recreate n3")
        user.lab(propose("n3"))
        run, verdict = end_run(user)
        assert outside(user, run)[-3:] == ["-stop n3", "+cut n1 n2", "-isolate n2"]
        assert verdict["verdict"] == "ok"

    @pytest.mark.thorough
    def test_random_commands(self, user):
        mix_commands(user, propose)

    def test_forced_removal_gives_an_unknown_verdict_with_the_reason(self, user):
        user.lab(propose("n1"))
        user.docker("rm -f n3")
        user.lab(propose("n1"))
        _, verdict = end_run(user)
        assert verdict["verdict"] == "unknown"
        assert "container was removed" in verdict["unknown"][0]["reason"]

    def test_cluster_with_new_disks_is_not_taken_for_the_old_one(self, user):
        run = user.lab(propose("n1"))["run"]
        (owner,) = run_owners(LabPaths(user.home))
        daemon = psutil.Process(owner.process)
        user.docker("compose down --volumes")
        user.docker("compose up --detach")
        assert psutil.wait_procs([daemon], 120)[0], "the run must end by itself"
        verdict = json.loads((user.home / "logs" / run / "verdict.json").read_bytes())
        assert verdict["verdict"] == "ok"


@pytest.mark.thorough
def test_random_commands_on_multi_paxos(tmp_path):
    with lab_of(3, tmp_path) as lab:
        lab.done("up", "--nodes", "3", "--protocol", "multi")
        try:
            user = User(lab, replace(lab.layout, protocol="multi"))
            mix_commands(user, lambda node: f"put fruit apple --at {node}")
        finally:
            lab.run("down", "--nodes", "3")


def test_multi_paxos_scenario_continues_without_a_removed_container(tmp_path, monkeypatch):
    monkeypatch.setattr(changes, "SHORT_LIMIT_S", 60)
    with lab_of(3, tmp_path) as lab:
        result, faults = run_disturbed(
            User(lab, layouts_of(3)[1]),
            monkeypatch,
            after_docker("stop n3", "stop"),
            after_docker("rm n3", "remove"),
            {"put": {"at": "n1", "key": "fruit", "value": "apple"}},
            protocol="multi",
        )
    assert (faults, result.exit_code) == (["+stop n3", "+remove n3"], 0)
