"""Starting clusters on different Docker engines and Compose versions, both faked."""

import contextlib
import gc
import shutil
import socket
import threading
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any, Final

import pytest

from node.state.formatting import make_ready
from node.state.inspection import Finding, Health, Survey
from orchestrator.admin.inspector import open_inspector
from orchestrator.backends.docker import provision, teardown
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.compose import compose_cli
from orchestrator.backends.docker.compose import override as override_module
from orchestrator.backends.docker.containers import published_endpoints
from orchestrator.backends.docker.disk_commands import survey_copies, survey_volumes
from orchestrator.backends.docker.engine import connect, layout_for, layout_of
from orchestrator.backends.docker.ownership import claim
from orchestrator.backends.docker.provision import start_majority
from orchestrator.backends.docker.teardown import everything, remove, take_down
from orchestrator.backends.membership import Membership
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import TAKE_OVER_VARIABLE, Layout
from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.cli.commands.scenario_cluster import Placement
from orchestrator.cli.main import app
from orchestrator.cli.step_progress import StepProgress
from orchestrator.harness.session import Session
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.scenarios.scenario_file import ScenarioFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from tests.support.fakes import Engine, Programs, pretended_engine

NAME: Final = "pretended-3"
NAMES: Final = ("format", "n1", "n2", "n3")


@pytest.fixture(scope="module", autouse=True)
def _freeze_earlier_objects() -> None:
    """Keep the collection after each test from scanning what other test files have cached."""
    gc.collect()
    gc.freeze()


@pytest.fixture
def engine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Engine]:
    """An engine for a cluster of three nodes, whose images are there."""
    monkeypatch.setenv("PAXOS_LAB_PROJECT", "pretended")
    # The tests with real containers run at the same time, and use the ports from 18600 on.
    monkeypatch.setenv("PAXOS_LAB_PORT_BASE", "17500")
    for module in (provision, compose_cli, teardown):
        monkeypatch.setattr(module, "PROJECT", tmp_path)
    monkeypatch.setattr(provision, "build_images", lambda *_: None)
    with pretended_engine() as engine:
        monkeypatch.setenv("DOCKER_HOST", engine.address)
        yield engine
        # The SDK leaves its sockets to the collector.
        gc.collect()


@pytest.fixture
def programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Programs:
    """Nothing is installed yet."""
    return Programs(tmp_path / "bin", monkeypatch)


@pytest.fixture
def sound_disks(monkeypatch: pytest.MonkeyPatch) -> None:
    """Skip the inspection of disks, which a fake Compose cannot run."""
    survey = Survey("", tuple(Finding(number, Health.SOUND, votes=True) for number in (1, 2, 3)))
    monkeypatch.setattr(provision, "make_disks_ready", lambda *_: survey)


def add_compose(programs: Programs, up: str, version: str = "1.29.2") -> None:
    """Compose as a program of its own, which knows each service by a hash."""
    hashes = "; ".join(f"echo '{name} new'" for name in NAMES)
    cases = f'*version*) echo {version};; *config*) {hashes};; *" up "*) {up};;'
    programs.add("docker-compose", f'case "$*" in {cases} esac')


def labels(made_of: str = "new") -> dict[str, str]:
    """Return the labels that Compose and the lab put on a container."""
    return {
        "lab.paxos": "1",
        "lab.paxos.nodes": "3",
        "com.docker.compose.project": NAME,
        "com.docker.compose.config-hash": made_of,
    }


def removed(engine: Engine) -> list[str]:
    names = [change.split("/")[1] for change in engine.changes if change.startswith("DELETE cont")]
    return sorted(names)


def refusal(tmp_path: Path) -> str:
    with pytest.raises(LabError) as caught:
        start_majority(LabPaths(tmp_path), ClusterSpec("docker", 3), print)
    return str(caught.value)


@pytest.mark.usefixtures("sound_disks")
def test_outdated_containers_are_removed_before_compose_1_runs(
    tmp_path: Path, engine: Engine, programs: Programs
) -> None:
    """On a newer engine it cannot replace them, and leaves the old ones under other names."""
    add_compose(programs, "exit 1")
    for name in NAMES:
        engine.add(
            "containers", f"{NAME}_{name}", labels(), "exited" if name == "n3" else "running"
        )
    refusal(tmp_path)
    # All are as they should be: it only starts what has ended.
    assert removed(engine) == []
    engine.add("containers", f"{NAME}_n1", labels("old"))
    engine.add("containers", f"0123456789ab_{NAME}_n2", labels("old"), "exited")
    refusal(tmp_path)
    assert removed(engine) == [f"0123456789ab_{NAME}_n2", f"{NAME}_n1"]


@pytest.mark.usefixtures("sound_disks")
def test_compose_2_replaces_outdated_containers_itself(
    tmp_path: Path, engine: Engine, programs: Programs
) -> None:
    add_compose(programs, "exit 1", "v2.24.5")
    engine.add("containers", f"{NAME}_n1", labels("old"))
    refusal(tmp_path)
    assert removed(engine) == []


@pytest.mark.parametrize("state", ["exited", "created"])
def test_container_on_a_recreated_network_is_removed_before_compose_runs(engine, programs, state):
    add_compose(programs, "exit 1")
    layout = layout_of(3)
    control = layout.control_network_name
    for name in (control, *map(layout.network_name, layout.link_networks)):
        engine.add("networks", name, labels())
    for node, network_id in {"n1": f"id-of-{control}", "n2": "pruned", "n3": ""}.items():
        engine.add("containers", f"{NAME}_{node}", labels(), state)
        engine.add("volumes", f"{NAME}_{node}", labels())
        settings = {"Networks": {control: {"NetworkID": network_id}}}
        engine.things["containers"][f"{NAME}_{node}"]["NetworkSettings"] = settings
    with connect() as api, pytest.raises(LabError, match="exited with code 1"):
        provision.make_disks_ready(api, layout, compose_cli.find_compose())
    assert engine.changes == [f"DELETE containers/{NAME}_n2"]


@pytest.mark.parametrize(
    ("count", "protocol", "info", "base", "reason"),
    [
        (5, "single", {}, "", None),
        (5, "single", {}, "17500", "PAXOS_LAB_PORT_BASE"),
        (5, "single", {"PidsLimit": False}, "", "pids_limit"),
        (5, "multi", {}, "", "Multi-Paxos"),
        (3, "single", {}, "", "3 nodes"),
    ],
)
def test_override_file_is_applied_or_reported_as_not_applied(
    tmp_path, engine, programs, monkeypatch, count, protocol, info, base, reason
):
    monkeypatch.delenv("PAXOS_LAB_PROJECT")
    monkeypatch.setenv("PAXOS_LAB_PORT_BASE", base)
    monkeypatch.setattr(provision, "need_ports", lambda *_: None)
    add_compose(programs, "exit 1")
    engine.info, progress = info, []
    (override := tmp_path / "docker-compose.override.yml").touch()
    with pytest.raises(LabError, match="exited with code 1"):
        provision.start_majority(
            LabPaths(tmp_path), ClusterSpec("docker", count, protocol=protocol), progress.append
        )
    assert (f"-f {override} up" in programs.calls[-1]) == (reason is None)
    (notice,) = (text for text in progress if f"applying {override.name}" in text)
    assert notice.startswith("not applying" if reason else "applying")
    assert (reason or "") in notice


def test_override_files_that_compose_never_sees_are_reported(tmp_path, monkeypatch):
    (clone := tmp_path / "clone").mkdir()
    for name in ("compose.override.yml", "docker-compose.override.yml"):
        (clone / name).touch()
    monkeypatch.setattr(override_module, "enclosing_clone", lambda: clone)
    applied, ignored = override_module.override_notices(clone, Layout(5), ())
    assert applied == "applying compose.override.yml"
    assert "Compose prefers compose.override.yml" in ignored
    (installed,) = override_module.override_notices(tmp_path, Layout(5), ())
    assert installed.startswith(f"not applying {clone}/compose.override.yml, because")


@pytest.mark.parametrize(
    ("mapping", "error"),
    [
        ("127.0.0.1:{free}:7000/tcp", "exited with code 1"),
        ("127.0.0.1:{busy}:7000/tcp", "port {busy} .* move the port in compose.override.yml"),
        ("{{published: {busy}, target: 7000}}", "port {busy} "),
        ('{{host_ip: 127.0.0.1, published: "{free}", target: 7000}}', "exited with code 1"),
        ("{{target: 7000}}", "port 7000 of n1 no fixed host port"),
    ],
)
@pytest.mark.usefixtures("engine")
def test_ports_come_from_the_merged_configuration(tmp_path, programs, monkeypatch, mapping, error):
    monkeypatch.delenv("PAXOS_LAB_PROJECT")
    monkeypatch.delenv("PAXOS_LAB_PORT_BASE")
    (tmp_path / "compose.override.yml").touch()
    with socket.create_server(("127.0.0.1", 0)) as server:
        ports = {"busy": server.getsockname()[1], "free": 17_501}
        monkeypatch.setattr(Layout, "control_port", lambda *_: ports["busy"])
        config = f"services: {{n1: {{ports: [{mapping.format(**ports)}, 17601:7100]}}}}"
        cases = f"*version*) echo 2.40.0;; *config) echo '{config}';; *) exit 1;;"
        programs.add("docker-compose", f'case "$*" in {cases} esac')
        with pytest.raises(LabError, match=error.format(**ports)):
            start_majority(LabPaths(tmp_path), ClusterSpec("docker", 5), print)


@pytest.mark.usefixtures("engine", "sound_disks")
def test_start_asks_compose_for_its_version_once(tmp_path, programs):
    """Each call of Compose 1 takes half a second."""
    add_compose(programs, "exit 1")
    refusal(tmp_path)
    assert " up " in programs.calls[-1]
    assert sum(call.endswith("version --short") for call in programs.calls) == 1


@pytest.mark.usefixtures("engine")
def test_busy_port_is_reported_before_the_image_is_built(tmp_path, programs, monkeypatch):
    builds = []
    monkeypatch.setattr(provision, "build_images", lambda *arguments: builds.append(arguments))
    add_compose(programs, "exit 1")
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        monkeypatch.setattr(Layout, "control_port", lambda *_: port)
        assert f"port {port} " in refusal(tmp_path)
    assert builds == []


@pytest.mark.parametrize(("is_built", "check_count"), [(False, 1), (True, 2)])
@pytest.mark.usefixtures("engine", "sound_disks")
def test_ports_are_checked_again_only_after_a_build(
    tmp_path, programs, monkeypatch, is_built, check_count
):
    checks = []
    monkeypatch.setattr(provision, "build_images", lambda *_: is_built)
    monkeypatch.setattr(provision, "need_ports", lambda *call: checks.append(call))
    add_compose(programs, "exit 1")
    assert "exited with code 1" in refusal(tmp_path)
    assert len(checks) == check_count


@pytest.mark.parametrize(
    ("host", "address"), [("", "127.0.0.1"), ("::", "[::1]"), ("127.0.0.2", "127.0.0.2")]
)
def test_port_published_on_all_addresses_is_reached_on_loopback(host, address):
    bindings = {f"{port}/tcp": [{"HostIp": host, "HostPort": "24701"}] for port in (7000, 7100)}
    container = {"HostConfig": {"PortBindings": bindings}}
    assert published_endpoints(Layout(5), "n1", container).control == f"{address}:24701"
    del bindings["7000/tcp"]
    with pytest.raises(LabError, match="no fixed host port"):
        published_endpoints(Layout(5), "n1", container)


@pytest.mark.parametrize("is_one_off", [False, True])
def test_renamed_node_is_found_and_up_restores_its_name(tmp_path, engine, programs, is_one_off):
    """A container of `docker compose run n2` has the node's labels, but is not the node."""
    add_compose(programs, "exit 1")
    own = {"lab.paxos.node": "n2", "com.docker.compose.oneoff": str(is_one_off)}
    engine.add("containers", "mine", labels() | own)
    engine.things["containers"]["mine"]["Mounts"] = [{"Name": f"{NAME}_n2"}]
    with open_inspector(ClusterSpec("docker", 3)) as cluster:
        assert cluster.condition("n2") == ("no container" if is_one_off else "running")
    refusal(tmp_path)
    assert ("POST containers/mine/rename" in engine.changes) != is_one_off


def test_down_keeps_only_the_network_of_a_users_container(tmp_path, engine):
    engine.add("containers", "mine", {})
    engine.add("volumes", f"{NAME}_identity", labels())
    for name in ("control", "cable-n1-n2"):
        engine.add("networks", f"{NAME}_{name}", labels())
    engine.things["networks"][f"{NAME}_control"]["Containers"] = {"id": {"Name": "mine"}}
    progress = []
    assert take_down(LabPaths(tmp_path), [3], progress.append).networks == (f"{NAME}_cable-n1-n2",)
    assert [list(kind) for kind in engine.things.values()] == [["mine"], [f"{NAME}_control"], []]
    assert f"disconnect {NAME}_control mine" in progress[-1]


def test_clean_keeps_all_disks_while_a_users_container_mounts_one(tmp_path, engine):
    for name in NAMES[1:]:
        engine.add("volumes", f"{NAME}_{name}", labels())
    engine.add("containers", "mine", {})
    engine.things["containers"]["mine"]["Mounts"] = [{"Name": f"{NAME}_n3"}]
    paths = LabPaths(tmp_path)
    with pytest.raises(LabError, match="docker rm -f mine"):
        remove(paths, [3], everything(paths, [3], engine=True, images=False), print)
    assert len(engine.things["volumes"]) == 3


def test_clean_finds_the_disks_that_compose_1_or_a_restore_did_not_label(tmp_path, engine):
    of_compose = {"com.docker.compose.project": NAME}
    engine.add("volumes", f"{NAME}_multi-n1", of_compose)
    engine.add("volumes", f"{NAME}_multi-n2", {})
    engine.add("volumes", f"{NAME}_mine", of_compose)
    leftovers = everything(LabPaths(tmp_path), [3], engine=True, images=False)
    assert leftovers.volumes == (f"{NAME}_multi-n1", f"{NAME}_multi-n2")


def test_renamed_container_is_taken_down(tmp_path: Path, engine: Engine) -> None:
    engine.add("containers", f"0123456789ab_{NAME}_n2", labels())
    engine.add(
        "containers", "0123456789ab_other-3_n2", {**labels(), "com.docker.compose.project": ""}
    )
    removed = take_down(LabPaths(tmp_path), [3], print)
    assert removed.containers == (f"0123456789ab_{NAME}_n2",)


@pytest.mark.parametrize("command", ["down", "clean", "down in the service"])
def test_down_and_clean_on_the_host_remove_the_lab_service(
    tmp_path: Path, engine: Engine, monkeypatch: pytest.MonkeyPatch, command: str
) -> None:
    for project in (NAME, "other-3"):
        for kind in ("containers", "networks"):
            engine.add(kind, f"{project}_lab", {"lab.paxos.lab": project})
    is_inside, paths = command == "down in the service", LabPaths(tmp_path)
    monkeypatch.setattr(teardown, "IN_CONTAINER", is_inside)
    if command == "clean":
        remove(paths, [3], everything(paths, [3], engine=True, images=False), print)
    else:
        take_down(paths, [3], print)
    kept = {"other-3_lab", f"{NAME}_lab"} if is_inside else {"other-3_lab"}
    assert set(engine.things["containers"]) == set(engine.things["networks"]) == kept


def test_hung_engine_times_out_quickly(
    engine: Engine, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("orchestrator.backends.docker.engine._CONNECT_TIMEOUT_S", 0.2)
    answer = engine.answer

    def slowly(method: str, path: str, body: dict[str, Any]) -> Any:
        time.sleep(0.4 if path == "info" else 0)
        return answer(method, path, body)

    monkeypatch.setattr(engine, "answer", slowly)
    with contextlib.closing(connect()) as api:
        assert api.info() == engine.info
    silent = f"{engine.address}.silent"
    monkeypatch.setenv("DOCKER_HOST", silent)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(silent.removeprefix("unix://"))
        listener.listen()
        assert f"no Docker engine answers at {silent}" in refusal(tmp_path)
        with pytest.raises(LabError) as refused:
            connect()
        assert "timeout=0.2" in str(refused.value.__cause__)
    assert silent in StepProgress()._first


@pytest.mark.parametrize(
    ("info", "left"),
    [
        ({}, {"mem_limit", "cpus", "pids_limit"}),
        ({"MemoryLimit": True, "CpuCfsQuota": False}, {"mem_limit", "pids_limit"}),
        ({"MemoryLimit": False, "CPUShares": False, "PidsLimit": False}, set()),
    ],
)
def test_limits_that_the_engine_lacks_are_left_out(
    tmp_path: Path, engine: Engine, programs: Programs, info: dict[str, bool], left: set[str]
) -> None:
    """Some NAS and rootless engines refuse a container that has them."""
    add_compose(programs, "exit 1")
    engine.info = info
    refusal(tmp_path)
    (file,) = (tmp_path / "state" / "compose").iterdir()
    keys = {line.split(":")[0].strip() for line in file.read_text(encoding="utf-8").splitlines()}
    assert keys & {"mem_limit", "cpus", "pids_limit"} == left
    assert "cap_drop" in keys


@pytest.mark.parametrize(
    ("said", "hint"),
    [
        (
            "Ports are not available: bind: a way forbidden by its access permissions.",
            "tcp` lists them); choose other ports: set PAXOS_LAB_PORT_BASE=9000 for `make up`:",
        ),
        ("invalid pool request: Pool overlaps", "; choose other addresses: set PAXOS_LAB_SUBNET"),
        ("client version 1.38 is too old. Minimum supported API version is 1.44", "; this Compose"),
        ("something that nobody has seen", "exited with code 1:"),
    ],
)
@pytest.mark.usefixtures("engine")
def test_compose_error_gets_a_hint_if_one_is_known(
    tmp_path: Path, programs: Programs, said: str, hint: str
) -> None:
    add_compose(programs, f"echo '{said}' >&2; exit 1")
    message = refusal(tmp_path)
    assert hint in message
    assert said in message


def test_old_compose_is_rejected(tmp_path: Path, engine: Engine, programs: Programs) -> None:
    add_compose(programs, "exit 1", "1.25.0")
    assert "version 1.25.0, but 1.29 or newer is needed" in refusal(tmp_path)
    assert engine.changes == []


@pytest.mark.parametrize(
    ("said", "advised"),
    [
        ('{"error": "disks_lost"}', True),
        ('{"error": "other"}', False),
        ("PermissionError: [Errno 13] Permission denied: '/app/node/state/files.py'", False),
    ],
)
def test_clean_is_advised_for_a_lost_disk_only(
    tmp_path: Path,
    engine: Engine,
    programs: Programs,
    monkeypatch: pytest.MonkeyPatch,
    said: str,
    *,
    advised: bool,
) -> None:
    """It deletes the acceptors' promises, and fixes no other problem."""
    add_compose(programs, "exit 1", "2.24.5")

    def refuse(*_: object) -> None:
        engine.add("containers", f"{NAME}_format", labels(), "exited")
        engine.things["containers"][f"{NAME}_format"] |= {"said": said, "ended": {"StatusCode": 3}}

    monkeypatch.setattr(provision, "compose_up", refuse)
    message = refusal(tmp_path)
    assert said in message
    assert ("make clean" in message) == advised


@pytest.mark.usefixtures("sound_disks")
def test_unreachable_healthy_nodes_are_reported(
    tmp_path: Path, engine: Engine, programs: Programs
) -> None:
    """An orchestrator in a container that uses the host's engine cannot reach their ports."""
    add_compose(programs, "exit 0")
    for name in NAMES:
        engine.add("containers", f"{NAME}_{name}", labels())
    assert "n1 is healthy, but nothing answers at 127.0.0.1:17501" in refusal(tmp_path)
    with pytest.raises(LabError, match=r"nothing answers at .*--world local"):
        DockerCluster(LabPaths(tmp_path), 3)
    # To look is allowed.
    DockerCluster(LabPaths(tmp_path), 3, only_look=True).close()


@pytest.mark.usefixtures("sound_disks")
def test_start_waits_for_answers_and_not_for_health_checks(
    tmp_path: Path, engine: Engine, programs: Programs, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Podman without systemd reports a container as starting for ever."""
    add_compose(programs, "exit 0")
    engine.health = "starting"
    for name in NAMES:
        engine.add("containers", f"{NAME}_{name}", labels())
    monkeypatch.setattr(provision, "_ANSWER_TIMEOUTS_S", (0.0, 0.0))
    monkeypatch.setattr(provision, "repair_cluster", lambda *_: [])
    monkeypatch.setattr(provision, "await_links", lambda *_: 3)
    assert "n1 did not start answering requests" in refusal(tmp_path)
    for call in ("info", "connect"):
        monkeypatch.setattr(Clients, call, lambda *_: None)
    start_majority(LabPaths(tmp_path), ClusterSpec("docker", 3), print)
    assert layout_of(3).project == NAME


@pytest.mark.parametrize(
    ("component", "options", "is_refused"),
    [
        ("Podman Engine", ["name=seccomp", "name=rootless"], True),
        ("Podman Engine", ["name=seccomp"], False),
        ("Engine", ["name=rootless"], False),
    ],
)
def test_only_rootless_podman_is_refused(
    tmp_path: Path,
    engine: Engine,
    programs: Programs,
    component: str,
    options: list[str],
    *,
    is_refused: bool,
) -> None:
    """Rootful Podman and rootless Docker get as far as Compose."""
    add_compose(programs, "exit 1")
    engine.version["Components"] = [{"Name": component}]
    engine.info = {"SecurityOptions": options}
    assert ("rootless Podman is not supported" in refusal(tmp_path)) == is_refused
    assert (programs.calls == []) == is_refused


@pytest.mark.parametrize("is_throwaway", [False, True])
def test_rootless_podman_is_refused_before_an_image_is_built(
    tmp_path, engine, monkeypatch, is_throwaway
):
    builds = []
    monkeypatch.setattr(provision, "build_images", lambda *call: builds.append(call))
    engine.version["Components"] = [{"Name": "Podman Engine"}]
    engine.info = {"SecurityOptions": ["name=rootless"]}
    start = partial(provision.start_majority, spec=ClusterSpec("docker", 3))
    if is_throwaway:
        spec = ClusterSpec("docker", 3, disks=DiskUse.TEMPORARY, manual=True)
        start = partial(provision.start_temporary, spec=spec)
    with pytest.raises(LabError, match="rootless Podman"):
        start(LabPaths(tmp_path), say=print)
    assert builds == []


def test_disks_that_no_image_can_read_are_not_called_healthy(engine: Engine) -> None:
    """They are not called lost either, so the advice is to build the image."""
    for name in NAMES[1:]:
        engine.add("volumes", f"{NAME}_{name}", labels())
    layout = layout_of(3)
    with contextlib.closing(connect()) as api:
        membership = Membership.of("docker", survey_volumes(api, layout, layout.image))
    assert membership.present == ()
    assert membership.why_not_voting("n1").endswith(
        "is missing. `make up NODES=3` builds the image."
    )
    assert "clean" not in membership.repair_advice()


def test_copy_that_looks_damaged_is_made_again(tmp_path: Path) -> None:
    """A running node may have been writing. A disk that cannot be copied is unreadable."""
    layout = layout_of(3)
    make_ready(tmp_path, layout.project, (1, 2, 3))
    copied = []

    def copy(number: int, target: Path) -> None:
        copied.append(number)
        shutil.copytree(tmp_path / f"n{number}", target, dirs_exist_ok=True)
        if copied == [1, 2]:
            max(target.glob("segment-*")).write_bytes(b"half written")

    survey = survey_copies(layout, (1, 2), copy)
    assert copied == [1, 2, 2]
    assert [finding.health for finding in survey.findings] == ["sound", "sound", "unreadable"]


@pytest.fixture
def strangers(tmp_path: Path, engine: Engine, programs: Programs) -> LabPaths:
    """A home whose cluster is up."""
    add_compose(programs, "exit 1")
    theirs = LabPaths(tmp_path / "theirs")
    with contextlib.closing(connect()) as api:
        claim(api, theirs, layout_of(3))
    for name in NAMES:
        engine.add("containers", f"{NAME}_{name}", labels())
    for name in NAMES[1:]:
        engine.add("volumes", f"{NAME}_{name}", labels())
    engine.changes.clear()
    return theirs


def test_cluster_of_another_lab_directory_is_left_alone(
    tmp_path: Path, engine: Engine, strangers: LabPaths
) -> None:
    ours = LabPaths(tmp_path / "ours")
    ways = rf"lab in {strangers.home}.* --take-over .*--world local.* docs/how-to/run-a-cluster.md"
    with pytest.raises(LabError, match=ways):
        start_majority(ours, ClusterSpec("docker", 3), print)
    with pytest.raises(LabError, match=ways):
        DockerCluster(ours, 3)
    (other,) = take_down(ours, [3], print).others
    leftovers = everything(ours, [3], engine=True, images=False)
    assert leftovers.others == (other,)
    assert (leftovers.containers, leftovers.volumes, leftovers.notes) == ((), (), ())
    remove(ours, [3], leftovers, print)
    assert engine.changes == []


@pytest.mark.parametrize("disks", [0, 2])
def test_failed_compose_start_of_a_new_cluster_leaves_nothing(
    tmp_path: Path, engine: Engine, programs: Programs, monkeypatch: pytest.MonkeyPatch, disks: int
) -> None:
    for name in NAMES[1 : 1 + disks]:
        engine.add("volumes", f"{NAME}_{name}", labels())
    before = set(engine.things["volumes"])

    def half(*_: object) -> None:
        for name in NAMES[1:]:
            engine.add("volumes", f"{NAME}_{name}", labels())
        engine.add("containers", f"{NAME}_n1", labels(), "created")
        raise LabError("Compose refused")

    add_compose(programs, "exit 1")
    monkeypatch.setattr(provision, "compose_up", half)
    assert refusal(tmp_path / "theirs") == "Compose refused"
    assert set(engine.things["volumes"]) >= before
    if not disks:
        assert engine.things == {"containers": {}, "networks": {}, "volumes": {}}
        assert refusal(tmp_path / "ours") == "Compose refused"


@pytest.mark.parametrize("failure", [LabError("n1 stopped"), KeyboardInterrupt()], ids=repr)
@pytest.mark.parametrize("wait", ["_await_answers", "await_links"])
@pytest.mark.parametrize("kind", ["new throwaway", "existing throwaway", "ordinary"])
@pytest.mark.usefixtures("sound_disks")
def test_failed_wait_removes_only_a_new_throwaway_cluster(
    tmp_path, engine, programs, monkeypatch, kind, wait, failure
):
    spec = ClusterSpec("docker", 3, disks=DiskUse.KEPT if kind == "ordinary" else DiskUse.THROWAWAY)
    layout = layout_for(spec)

    def create(*_):
        own = labels() | {"com.docker.compose.project": layout.project}
        for number in layout.node_ids:
            engine.add("containers", layout.container_name(number), own, "exited")
            engine.add("volumes", layout.volume_name(number), own)

    def fail(*_):
        raise failure

    add_compose(programs, "exit 0")
    engine.add("volumes", f"{NAME}_n1", labels())
    if kind == "existing throwaway":
        create()
        monkeypatch.setattr(provision, "spec_of_up", lambda *_: spec)
    monkeypatch.setattr(provision, "compose_up", create)
    monkeypatch.setattr(provision, "_await_answers", lambda *_: None)
    monkeypatch.setattr(provision, wait, fail)
    with pytest.raises(type(failure)) as caught:
        provision.start_majority(LabPaths(tmp_path), spec, print)
    assert caught.value is failure
    containers, volumes = set(engine.things["containers"]), set(engine.things["volumes"])
    if kind == "new throwaway":
        assert (containers, volumes) == (set(), {f"{NAME}_n1"})
    else:
        assert containers == set(map(layout.container_name, layout.node_ids))
        assert volumes >= set(map(layout.volume_name, layout.node_ids))


def test_moved_lab_directory_keeps_its_cluster(
    tmp_path: Path, engine: Engine, strangers: LabPaths
) -> None:
    moved = LabPaths(strangers.home.rename(tmp_path / "moved"))
    assert len(everything(moved, [3], engine=True, images=False).containers) == 4
    assert len(everything(strangers, [3], engine=True, images=False).containers) == 4
    remove(moved, [3], everything(moved, [3], engine=True, images=False), print)
    assert engine.things == {"containers": {}, "networks": {}, "volumes": {}}


@pytest.mark.usefixtures("strangers")
def test_a_cluster_can_be_taken_over(
    tmp_path: Path, engine: Engine, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It then has no owner record, like a cluster from an old release."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path / "ours"))
    with pytest.raises(LabError, match="--take-over"):
        app.main(["down", "--nodes", "3"], standalone_mode=False)
    assert len(engine.things["containers"]) == 4
    monkeypatch.setenv(TAKE_OVER_VARIABLE, "1")
    app.main(["down", "--nodes", "3"], standalone_mode=False)
    assert engine.things["containers"] == {}
    assert len(engine.things["volumes"]) == 3


def test_scenario_for_several_sizes_runs_on_those_that_exist(
    engine: Engine, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A series with WORLD=docker therefore continues, and reports the skipped sizes."""
    sizes, basic = (read_scenario(find_scenario(name)) for name in ("sizes", "basic"))
    for name in NAMES:
        engine.add("containers", f"{NAME}_{name}", labels(), "exited")

    def choose(scenario, counts):
        paths = LabPaths.from_environment()
        return Placement(paths, [scenario], "docker", counts, None).choose(scenario)

    chosen = choose(sizes, [])
    assert chosen.counts == [3]
    assert chosen.skipped == [5, 7, 9]
    monkeypatch.setattr(Session, "run_and_print", lambda *_: None)
    # The fake engine's containers have no files to compare with the project's.
    monkeypatch.setattr(
        "orchestrator.backends.docker.images.container_code.containers_warning", lambda *_: ""
    )
    for world in ("docker", None):
        engine.things["containers"][f"{NAME}_n1"]["State"] = "running"
        run_scenarios([ScenarioFile.named("sizes")], world, [], None, 0, None, as_json=False)
        assert "Skipped: sizes with 5, 7, 9 nodes" in capsys.readouterr().out
    # Where there is none at all, the cluster itself says what is missing.
    assert choose(basic, []).counts == []
    assert choose(sizes, [5]).counts == [5]


def test_steps_in_a_pipe_are_printed_once(capsys):
    """No thread may run that would repeat the latest step."""
    before = set(threading.enumerate())
    with StepProgress("starting") as progress:
        progress.say("building")
        assert set(threading.enumerate()) <= before
    assert "".join(capsys.readouterr()).count("building") == 1
