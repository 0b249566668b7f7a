"""The cluster that a command uses after each sequence of ``up`` commands. No node is started."""

import contextlib
import os
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner

from node.state.formatting import make_ready
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.current import make_current, mark_borrowed
from orchestrator.admin.inspected_cluster import find, running_heading
from orchestrator.admin.live_client import noted
from orchestrator.backends.docker import inventory
from orchestrator.backends.docker.images import container_code
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClassesCode, ClusterSpec, DiskUse, VariantCode
from orchestrator.cli.commands import bench, scenario_cluster, steps
from orchestrator.cli.main import app
from orchestrator.harness.session import Session
from orchestrator.live import offer
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.web.live.proxy import Relay
from tests.support.paths import ROOT

SOURCE = (ROOT / "examples" / "acceptor_class.py").read_bytes()
MINE = ClassesFile.of(Path("mine.py"), SOURCE)
THROWAWAY = {"disks": DiskUse.THROWAWAY}
KINDS = {
    "plain": {},
    "three": {"node_count": 3},
    "classes": {"code": ClassesCode(MINE), **THROWAWAY},
    "three-classes": {"node_count": 3, "code": ClassesCode(MINE), **THROWAWAY},
    "disk-faults": THROWAWAY,
    "manual": {"manual": True, **THROWAWAY},
    "multi": {"protocol": "multi"},
    "variant": {"protocol": "multi", "code": VariantCode("no-sessions"), **THROWAWAY},
}
WORLDS = ("docker", "local")
SPECS = {
    f"{world}:{kind}": replace(ClusterSpec(world, 5), **settings)
    for world in WORLDS
    for kind, settings in KINDS.items()
}


class Reached(BaseException):
    """Ends a command at the point where it would use its cluster."""


def reach(*facts):
    raise Reached(*facts)


def client_of(name):
    return LiveClient(name, SPECS[name], os.getpid(), 0, "")


class Lab:
    """A lab directory with the records and discovery files that ``up`` leaves."""

    def __init__(self, home, stack):
        self.paths, self.stack = LabPaths(home), stack
        self.containers = {}
        self.borrowed = None

    def up(self, *names):
        for name in names:
            spec = SPECS[name]
            if spec.is_ordinary_docker:
                self.containers[spec.node_count] = name
            else:
                self.stack.enter_context(noted(self.paths, client_of(name)))
            make_current(self.paths, spec)

    def run(self, words):
        with pytest.raises(Reached) as reached:
            app.main(words.split(), standalone_mode=False)
        return reached.value.args

    def inspected_by(self, words):
        cluster = self.run(words)[1]
        assert ("mine.py" in running_heading(cluster.spec)) == bool(cluster.spec.classes)
        return next(name for name, spec in SPECS.items() if spec == cluster.spec)

    def commanded_by(self, words):
        return self.run(words)[0].run

    def shown_on_page(self, world=None):
        source = offer.WantedCluster(self.paths, world, None)
        daemon = Relay(self.paths, source, ()).daemon()
        return daemon.run if daemon else self.containers[source.containers_up().node_count]

    def scenario(self, words):
        """Return a run's world, size, kind of disks and code."""
        _, spec = self.run(f"scenario {words}")
        is_borrowed = spec.disks is DiskUse.BORROWED
        assert is_borrowed == (self.borrowed is not None)
        disks = "of-up" if is_borrowed else "new" if spec.is_throwaway else "ordinary"
        code = spec.classes.name if spec.classes else spec.variant or "ours"
        return f"{spec.world} {spec.node_count} {disks} {code}"


@pytest.fixture
def lab(tmp_path, monkeypatch):
    def running_containers():
        return [SPECS[made.containers[count]] for count in sorted(made.containers)]

    def borrowed(_places, _clusters, throwaway):
        made.borrowed = throwaway
        return contextlib.nullcontext()

    monkeypatch.chdir(tmp_path)
    Path("mine.py").write_bytes(SOURCE)
    Path("other.py").write_bytes(SOURCE + b"\n")
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none")
    monkeypatch.delenv("WORLD", raising=False)
    monkeypatch.setattr(offer, "engine_answers", lambda: True)
    monkeypatch.setattr(inventory, "running_containers", running_containers)
    monkeypatch.setattr(scenario_cluster, "borrowed", borrowed)
    monkeypatch.setattr(container_code, "containers_warning", lambda *_: "")
    monkeypatch.setattr(
        steps, "ensure_daemon", lambda _, spec: client_of(made.containers[spec.node_count])
    )
    monkeypatch.setattr(LiveClient, "ask", reach)
    monkeypatch.setattr(Session, "_open", reach)
    monkeypatch.setattr("orchestrator.admin.state.read_cluster", reach)
    monkeypatch.setattr("orchestrator.admin.status.read_status", reach)
    monkeypatch.setattr("orchestrator.admin.logs.follow", lambda *facts, **_: reach(*facts))
    with contextlib.ExitStack() as stack:
        made = Lab(tmp_path, stack)
        yield made


@pytest.mark.parametrize(
    "ups",
    [
        *SPECS,
        "docker:plain docker:classes",
        "docker:classes docker:plain",
        "docker:plain docker:classes docker:plain",
        "docker:plain docker:three",
        "docker:three docker:plain",
        "local:classes docker:plain",
        "docker:plain local:multi",
        "docker:variant local:three",
    ],
)
def test_commands_and_page_use_the_cluster_that_was_started_last(lab, ups):
    lab.up(*ups.split())
    used = [lab.inspected_by(command) for command in ("state", "status", "logs")]
    used += [lab.commanded_by("kill n1"), lab.shown_on_page()]
    assert used == [ups.split()[-1]] * 5


@pytest.mark.parametrize("world", WORLDS)
@pytest.mark.parametrize(
    ("kind", "words", "expected", "is_current"),
    [
        ("plain", "partition", "{world} 5 ordinary ours", True),
        ("classes", "partition", "{world} 5 of-up mine.py", True),
        ("classes", "partition --classes mine.py --world {world}", "{world} 5 of-up mine.py", True),
        ("disk-faults", "partition", "{world} 5 of-up ours", True),
        ("three", "sizes", "{world} 3 ordinary ours", True),
        ("three", "partition", "local 5 ordinary ours", False),
        ("three-classes", "partition", "local 5 new mine.py", False),
        ("manual", "partition", "local 5 ordinary ours", False),
        ("multi", "partition", "local 5 ordinary ours", False),
        ("variant", "partition", "local 5 ordinary ours", False),
        ("variant", "multi-leader-crash", "local 3 new ours", False),
        ("plain", "partition --classes mine.py", "local 5 new mine.py", False),
        ("plain", "flexible-quorums", "local 5 new ours", False),
        ("classes", "flexible-quorums", "local 5 new mine.py", False),
        ("classes", "partition --classes other.py", "local 5 new other.py", False),
        ("classes", "partition --variant small-quorum", "local 5 new small-quorum", False),
        ("classes", "sizes --nodes 3", "local 3 ordinary ours", False),
    ],
)
def test_scenario_uses_the_current_cluster_or_first_says_that_it_does_not(
    lab, capsys, world, kind, words, expected, is_current
):
    lab.up(f"{world}:{kind}")
    assert lab.scenario(words.format(world=world)) == expected.format(world=world)
    assert capsys.readouterr().err.startswith("Not using the current cluster") != is_current


def test_explicit_options_win(lab):
    lab.up("docker:three", "local:plain", "docker:classes")
    for options, name in {"--world local": "local:plain", "--nodes 3": "docker:three"}.items():
        assert lab.inspected_by(f"state {options}") == name
        assert lab.commanded_by(f"kill n1 {options}") == name
    assert lab.shown_on_page("local") == "local:plain"
    assert lab.scenario("partition --world local") == "local 5 ordinary ours"


def test_earlier_cluster_is_current_again_when_the_last_one_stops(lab):
    lab.up("docker:plain", "docker:classes")
    lab.stack.close()
    assert lab.inspected_by("state") == "docker:plain"
    assert lab.scenario("partition") == "docker 5 ordinary ours"


@pytest.mark.parametrize("record", [b"", b"{", b"[1]", b'[{"world": "local"}]'])
def test_clusters_are_found_without_a_usable_record(lab, record):
    lab.up("docker:plain", "local:three")
    (lab.paths.state / "current.json").write_bytes(record)
    assert lab.commanded_by("kill n1") == "local:three"


@pytest.mark.parametrize("world", WORLDS)
def test_cluster_stays_current_during_a_scenario_and_cannot_be_changed(lab, world):
    name = f"{world}:classes"
    lab.up("docker:plain", name)
    lab.stack.close()
    with mark_borrowed(lab.paths, SPECS[name]):
        assert lab.inspected_by("state") == name
        assert lab.run("state")[1].spec == SPECS[name]
        for words in ("kill n1", "down", f"up --world {world}"):
            assert "another run uses" in str(CliRunner().invoke(app, words).exception)


def test_other_classes_cannot_get_containers_while_those_of_up_have_the_names(lab):
    lab.up("docker:classes")
    result = CliRunner().invoke(app, "scenario partition --classes other.py --world docker")
    assert "`make down WORLD=docker NODES=5`" in str(result.exception)


@pytest.mark.parametrize("words", ["state", "logs"])
def test_edit_after_up_is_reported(lab, capsys, words):
    lab.up("docker:classes")
    Path("mine.py").write_text("not Python")
    lab.run(words)
    assert "an earlier version of mine.py" in capsys.readouterr().err


@pytest.mark.parametrize("world", WORLDS)
def test_scenario_refuses_classes_that_were_edited_after_up(lab, world):
    lab.up(f"{world}:classes")
    Path("mine.py").write_bytes(SOURCE + b"\n")
    for words in ("scenario partition", "scenarios"):
        error = CliRunner().invoke(app, words).exception
        assert isinstance(error, LabError)
        assert "mine.py" in str(error)
    assert lab.scenario("partition --classes mine.py") == "local 5 new mine.py"


@pytest.mark.parametrize(
    ("up", "words"),
    [
        ("docker:plain", "scenario partition"),
        ("docker:plain", "scenarios"),
        ("docker:plain", "bench --world docker --nodes 5"),
        ("docker:classes", "scenario partition"),
    ],
)
def test_containers_with_older_code_are_refused_before_their_live_run_ends(
    lab, monkeypatch, up, words
):
    def warning(spec):
        return "older" if spec in {SPECS[up], SPECS[up].borrowed()} else ""

    lab.up(up)
    monkeypatch.setattr(container_code, "containers_warning", warning)
    assert lab.scenario("partition --world local").startswith("local 5")
    for module in (scenario_cluster, bench):
        monkeypatch.setattr(module, "borrowed", lambda *_, **__: pytest.fail("borrowed"))
    error = CliRunner().invoke(app, words).exception
    assert isinstance(error, LabError)
    assert str(error).startswith("older")


def test_state_reads_the_disks_of_the_last_cluster_after_it_has_stopped(lab):
    for count in (3, 5):
        make_ready(*LocalCluster(lab.paths, ClusterSpec("local", count)).disks)
    lab.up("local:three")
    lab.stack.close()
    assert find(lab.paths, None, None)[0].node_count == 3
    lab.up("local:classes")
    lab.stack.close()
    assert "mine.py have stopped" in find(lab.paths, None, None)[1]


@pytest.mark.parametrize("recorded", [[], ["docker:classes"], ["docker:disk-faults"]])
def test_engine_says_whose_code_containers_run_without_their_daemon(lab, monkeypatch, recorded):
    lab.up("docker:plain", *recorded)
    lab.stack.close()
    if not recorded:
        (lab.paths.state / "current.json").unlink()
    spec = SPECS["docker:classes"]
    monkeypatch.setattr(inventory, "throwaway_containers", lambda _: {5: spec})
    monkeypatch.setattr(steps, "ensure_daemon", reach)
    monkeypatch.setattr(
        "orchestrator.web.live.proxy.ensure_daemon", lambda *facts, **_: reach(*facts)
    )
    assert lab.inspected_by("state") == "docker:classes"
    assert lab.scenario("partition") == "docker 5 of-up mine.py"
    assert lab.run("kill n1")[1] == spec
    wanted = offer.WantedCluster(lab.paths, None, None)
    assert "mine.py" in wanted.offer().why
    with pytest.raises(Reached) as reached:
        Relay(lab.paths, wanted, ())._begin_on_cluster(None)
    assert reached.value.args[1].classes == MINE
