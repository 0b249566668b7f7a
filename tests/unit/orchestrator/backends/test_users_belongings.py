"""Commands that delete leave alone what a user has put around a cluster. The engine is a fake."""

import contextlib
import copy
import gc
import shutil
import subprocess

import pytest

from node.state.formatting import make_ready
from orchestrator.admin.inspected_cluster import find
from orchestrator.backends.docker import provision, teardown, trial_resources
from orchestrator.backends.docker.compose import compose_cli
from orchestrator.backends.docker.compose.compose_file import compose_file
from orchestrator.backends.docker.engine import connect, layout_of
from orchestrator.backends.docker.images import builder
from orchestrator.backends.docker.ownership import claim
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.own_files import local_folders
from orchestrator.backends.spec import ClusterSpec, DiskUse, code_of
from orchestrator.cli.commands.kept_volumes import describe_kept_volumes
from orchestrator.cli.commands.up import _erased_disks_notice
from orchestrator.cli.main import app
from orchestrator.scenarios.multi_catalog import name_of
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from tests.support.fakes import Programs, pretended_engine
from tests.support.paths import ROOT

BASH, GREP = shutil.which("bash"), shutil.which("grep")
NAME = "paxos-test-3"
THROWAWAY = "paxos-test-unsafe-3"
TRIAL = "paxos-test_try-0123abcd"
OWN_CONTAINERS = [
    *(f"{NAME}_{name}" for name in ("n1", "n2", "n3", "format", "reader-n1", "survey-0123abcd")),
    *(f"{NAME}_{name}-0123abcd" for name in ("recover", "new-disk", "restore-disk", "allow-older")),
    f"0123456789ab_{NAME}_n2",
]
OWN_LAB_CONTAINERS = [
    f"{NAME}{name}"
    for name in ("_lab_1", "-lab-1", "_lab_run_0123abcd", "-lab-run-0123abcd", "-live-0123abcd")
]
USERS_FILES = [
    "local/3.bak/n1/segment-1",
    "local/3.tar.gz",
    "local/30-dec/n1/segment-1",
    "local/3-backup/n1/segment-1",
    "local/3-multi-old/n1/segment-1",
    "local/3-correct-live-backup/n1/segment-1",
    "local/3/NOTES.md",
    "local/3/.git/HEAD",
    "local/3/n1.bak/segment-1",
    "docker/3/notes.txt",
    "docker/paxos-test-3/notes.txt",
    "live/my-3.stderr",
    "scenarios/mine.yaml",
    "scenarios/2026-12/mine.yaml",
]
OWN_FILES = [
    "local/3/n1/segment-1",
    "local/3/n1.log.old",
    "local/3-multi/n2/segment-1",
    "local/3-correct-manual-live/n1/segment-1",
    "local/3-own-classes-live/classes/mine.py",
    "local/3-promise-forgotten/n1/segment-1",
    "local/3-quorums-1-2/n1/segment-1",
    "local/3-multi-no-sessions-fuzz/n1/segment-1",
    "local/3-correct-My scenario/n1/segment-1",
    "docker/paxos-test-3/n1/segment-1",
    "live/docker-unsafe-3.stderr",
    "scenarios/1798979260130217805-9297/events.jsonl",
]


def temporary(run_name):
    return ClusterSpec("local", 3, disks=DiskUse.TEMPORARY, disk_faults=True, run_name=run_name)


@pytest.fixture(autouse=True)
def paths(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("PAXOS_LAB_PROJECT", "paxos-test")
    monkeypatch.setenv("PAXOS_LAB_PORT_BASE", "17300")
    for module in (provision, compose_cli, teardown):
        monkeypatch.setattr(module, "PROJECT", tmp_path / "clone")
    return LabPaths.from_environment()


@pytest.fixture(autouse=True)
def programs(tmp_path, monkeypatch):
    programs = Programs(tmp_path / "bin", monkeypatch)
    programs.add("docker-compose", 'case "$*" in *version*) echo 2.40.0;; *) exit 1;; esac')
    return programs


@pytest.fixture
def engine(monkeypatch):
    monkeypatch.setattr(provision, "build_images", lambda *_: None)
    monkeypatch.setattr(trial_resources, "is_running", lambda _process: False)
    with pretended_engine() as engine:
        monkeypatch.setenv("DOCKER_HOST", engine.address)
        yield engine
        # The SDK leaves its sockets to the collector.
        gc.collect()


def run(*words):
    app.main([*words, "--nodes", "3"], standalone_mode=False)


def labels(project=NAME):
    ours = {"lab.paxos": "1", "lab.paxos.nodes": "3", "lab.paxos.node": "n1"}
    return ours | {"com.docker.compose.project": project}


def trial_labels():
    process = {"lab.paxos.try.process": "1", "lab.paxos.try.machine": trial_resources._machine()}
    return {"lab.paxos": "1"} | process


def plant_copies(engine):
    """Add a user's objects that have our labels, and return the engine's contents."""
    for project in (NAME, THROWAWAY):
        for name in (f"backup-of-{project}", f"{project}_n1-backup", f"{project}_n4"):
            for kind in engine.things:
                engine.add(kind, name, labels(project))
    for kind in engine.things:
        engine.add(kind, f"{NAME}_lab-copy", {"lab.paxos.lab": NAME})
        engine.add(kind, f"{TRIAL}_n1-2-copy", trial_labels())
    return copy.deepcopy(engine.things)


def add_cluster(engine):
    for name in OWN_CONTAINERS:
        engine.add("containers", name, labels())
    for name in OWN_LAB_CONTAINERS:
        engine.add("containers", name, {"lab.paxos": "1", "lab.paxos.lab": NAME})
    for name in ("control", "cable-n1-n2"):
        engine.add("networks", f"{NAME}_{name}", labels())
    engine.add("networks", f"{NAME}_lab", {"lab.paxos.lab": NAME})
    engine.add("volumes", f"{NAME}_identity", labels())
    engine.add("volumes", f"{THROWAWAY}_n1", labels(THROWAWAY))


def write(folder, names):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name, encoding="utf-8")


def files_in(folder):
    paths = (path for path in folder.rglob("*") if path.is_file())
    return {path.relative_to(folder).as_posix(): path.read_text("utf-8") for path in paths}


def test_down_removes_the_cluster_and_no_copy(engine):
    planted = plant_copies(engine)
    add_cluster(engine)
    run("down", "--world", "docker")
    assert engine.things == planted


def test_clean_lists_exactly_what_it_removes_and_removes_no_copy(engine, capsys):
    planted = plant_copies(engine)
    add_cluster(engine)
    engine.add("volumes", f"{NAME}_n1", labels())
    engine.add("volumes", f"{NAME}_multi-n2", {})
    engine.add("volumes", f"{TRIAL}_n1-2", trial_labels())
    own = {name for kind in planted for name in engine.things[kind].keys() - planted[kind].keys()}
    run("clean", "--force")
    assert engine.things == planted
    question = capsys.readouterr().out.partition("The volumes hold")[0]
    assert {word for word in question.replace(",", "").split() if "paxos-test" in word} == own


@pytest.mark.parametrize("has_copy", [True, False])
def test_clean_names_the_container_for_which_it_keeps_the_images(
    engine, programs, capsys, has_copy
):
    programs.add("docker", 'case "$*" in *inspect*) echo sha256:0123;; esac')
    if has_copy:
        engine.add("containers", "my-experiment", {"lab.paxos": "1"})
    app.main(["clean", "--force"], standalone_mode=False)
    output = capsys.readouterr().out
    assert builder.NODE_IMAGE in output
    assert ("my-experiment" in output) == has_copy
    assert any(" rm " in call for call in programs.calls) != has_copy
    assert "nothing to remove" not in output


def test_clean_names_the_network_that_it_had_to_keep(engine, capsys):
    engine.add("networks", f"{NAME}_control", labels())
    engine.things["networks"][f"{NAME}_control"]["Containers"] = {"id": {"Name": "mine"}}
    run("clean", "--force")
    assert f"{NAME}_control" in capsys.readouterr().out.partition("except for")[2]


@pytest.mark.parametrize("disks", [DiskUse.KEPT, DiskUse.THROWAWAY], ids=["plain", "faults"])
def test_failed_up_removes_no_copy(engine, paths, disks):
    planted = plant_copies(engine)
    with pytest.raises(LabError, match="exited with code 1"):
        provision.start_majority(paths, ClusterSpec("docker", 3, disks=disks), print)
    assert engine.things == planted


def test_restored_volume_is_found_and_survives_a_failed_up(engine, paths):
    engine.add("volumes", f"{NAME}_n1", {})
    assert find(paths, None, 3)[0].world == "docker"
    with pytest.raises(LabError, match="exited with code 1"):
        provision.start_majority(paths, ClusterSpec("docker", 3), print)
    assert f"{NAME}_n1" in engine.things["volumes"]


@pytest.mark.parametrize("origin", ["rename", "commit", "duplicate"])
def test_down_removes_a_renamed_node_but_no_copy_on_its_volume(engine, origin):
    engine.add("containers", "mine", labels())
    engine.things["containers"]["mine"]["Mounts"] = [{"Name": f"{NAME}_n1"}]
    if origin == "commit":
        engine.image_labels["image"] = labels()
    if origin == "duplicate":
        engine.add("containers", f"{NAME}_n1", labels())
    run("down", "--world", "docker")
    assert list(engine.things["containers"]) == ([] if origin == "rename" else ["mine"])


def test_up_does_not_let_compose_replace_a_copy(engine, paths, programs):
    service = {"com.docker.compose.service": "n1", "com.docker.compose.oneoff": "False"}
    engine.add("containers", "mine", labels() | service)
    with pytest.raises(LabError, match="would delete your container mine"):
        provision.start_majority(paths, ClusterSpec("docker", 3), print)
    assert not any(" up " in call for call in programs.calls)
    assert list(engine.things["containers"]) == ["mine"]


def test_up_names_the_throwaway_volumes_that_it_erases(engine, paths):
    engine.add("volumes", f"{THROWAWAY}_n1", labels(THROWAWAY))
    progress = []
    with pytest.raises(LabError, match="exited with code 1"):
        provision.start_majority(
            paths, ClusterSpec("docker", 3, disks=DiskUse.THROWAWAY), progress.append
        )
    assert any(f"{THROWAWAY}_n1" in step for step in progress)


@pytest.mark.parametrize(("disks", "is_erased"), [(DiskUse.THROWAWAY, True), (DiskUse.KEPT, False)])
def test_up_names_the_local_throwaway_disks_that_it_erases(paths, disks, is_erased):
    spec = ClusterSpec("local", 3, disks=disks)
    assert _erased_disks_notice(paths, spec) == []
    make_ready(*LocalCluster(paths, spec).disks)
    assert bool(_erased_disks_notice(paths, spec)) == is_erased


@pytest.mark.usefixtures("engine")
def test_clean_removes_our_files_and_no_others(paths):
    write(paths.state, [*USERS_FILES, *OWN_FILES])
    (paths.logs / "run").mkdir(parents=True)
    (paths.logs / "run/run.json").write_text('{"scenario": "My scenario"}', encoding="utf-8")
    run("clean", "--force")
    assert files_in(paths.state) == {name: name for name in USERS_FILES}
    assert not (paths.state / "local/3-multi").exists()


def test_folder_of_a_new_variant_is_recognised_and_its_copy_is_not(paths):
    spec = ClusterSpec("local", 3, code=code_of("brand-new", None), disks=DiskUse.TEMPORARY)
    with contextlib.closing(LocalCluster(paths, spec)) as cluster:
        cluster.own()
    folder = cluster.disks[0]
    shutil.copytree(folder, folder.with_name(f"{folder.name}-backup"))
    assert local_folders(paths, 3) == [folder]


def test_folder_of_every_bundled_scenario_is_recognised(paths):
    names = {name_of(path) for path in (ROOT / "scenarios").rglob("*.yaml")}
    folders = sorted(LocalCluster(paths, temporary(name)).disks[0] for name in names)
    for folder in folders:
        folder.mkdir(parents=True)
    assert local_folders(paths, 3) == folders


@pytest.mark.usefixtures("engine")
def test_clean_keeps_a_linked_cluster_folder_and_the_target_of_a_linked_disk(paths, tmp_path):
    write(tmp_path / "big", ["3/n1/segment-1", "3/notes.txt", "other/segment-1"])
    (tmp_path / "big/3/n2").symlink_to(tmp_path / "big/other")
    (paths.state / "local").mkdir(parents=True)
    (link := paths.state / "local/3").symlink_to(tmp_path / "big/3")
    run("clean", "--force")
    assert [path.name for path in link.iterdir()] == ["notes.txt"]
    assert files_in(tmp_path / "big").keys() == {"3/notes.txt", "other/segment-1"}


def test_cluster_that_discards_its_disks_keeps_other_files(paths):
    with contextlib.closing(
        LocalCluster(paths, ClusterSpec("local", 3), keeps_disks=False)
    ) as cluster:
        cluster.own()
        write(cluster.disks[0], ["n1/segment-1", "n1.log", "n1.bak/segment-1"])
    assert files_in(paths.state).keys() == {"local/3/n1.bak/segment-1"}


@pytest.mark.usefixtures("engine")
@pytest.mark.parametrize("is_owner", [False, True])
def test_other_lab_directory_removes_a_compose_file_only_with_its_cluster(paths, is_owner):
    file = compose_file(teardown.PROJECT, layout_of(3))
    if is_owner:
        with connect() as api:
            claim(api, paths, layout_of(3))
    run("clean", "--force")
    assert file.exists() != is_owner


def test_unnamed_image_from_a_commit_is_not_a_build_leftover(programs):
    cases = "*lab.paxos=1) echo built committed;; *lab.paxos.nodes) echo committed;;"
    programs.add("docker", f'case "$*" in {cases} *inspect*) exit 1;; esac')
    builder.remove_images()
    assert [call for call in programs.calls if " rm " in call] == ["docker image rm built"]


def test_build_leftovers_that_appear_one_by_one_are_removed_in_one_call(tmp_path, programs):
    """The containerd store hides a parent until its child is gone. ``used`` cannot be removed."""
    (depth := tmp_path / "depth").write_text("5\n")
    listing = 'echo used; [ "$depth" = 0 ] || echo "layer$depth"'
    removal = f'[ "$depth" = 0 ] || echo $((depth - 1)) > "{depth}"'
    cases = f"*lab.paxos=1) {listing};; *rm*layer*) {removal};; *inspect*) exit 1;;"
    programs.add("docker", f'read depth < "{depth}"; case "$*" in {cases} esac')
    builder.remove_images()
    removals = [call for call in programs.calls if " rm " in call]
    assert removals == [f"docker image rm layer{number} used" for number in (5, 4, 3, 2, 1)]


@pytest.mark.parametrize("tags", ["", "mine:old"])
def test_rebuild_removes_the_old_image_unless_a_user_has_tagged_it(programs, monkeypatch, tags):
    programs.add("docker", f'case "$*" in *RepoTags*) echo {tags};; esac')
    monkeypatch.setenv(builder.BASE_IMAGE_VARIABLE, builder.OFFICIAL_IMAGE)
    monkeypatch.setattr(builder, "_is_filled", lambda *_: True)
    built = []
    monkeypatch.setattr(builder, "_build", lambda *_: built.append("new"))
    monkeypatch.setattr(builder, "image_id", lambda _image: "new" if built else "old")
    builder.build_images(ROOT, print, ["node"])
    assert ("docker image rm old" in programs.calls) == (not tags)


def test_ci_removes_its_leftovers_and_no_copy(tmp_path, programs):
    own = [*OWN_CONTAINERS, *OWN_LAB_CONTAINERS, f"{THROWAWAY}_cable-n1-n2", f"{TRIAL}_n1-2"]
    listed = " ".join([*own, "backup-n1", f"{NAME}_n1.bak", "course-5_n1"])
    (tmp_path / "bin/grep").symlink_to(GREP)
    programs.add("docker", f'case "$*" in *--filter*) printf "%s\\n" {listed};; esac')
    subprocess.run([BASH, ROOT / ".ci/remove-leftovers"], check=True)
    removals = [call.split() for call in programs.calls if " rm " in call]
    assert [words[3:] for words in removals] == [own] * 3


@pytest.mark.parametrize(
    ("stopped", "sentence"),
    [(NAME, "1 volume is kept"), (THROWAWAY, "1 volume of other clusters is kept")],
)
def test_down_says_whose_volumes_are_kept(stopped, sentence):
    assert describe_kept_volumes([f"{NAME}_n1"], [f"{stopped}_n1"], []).startswith(sentence)


@pytest.mark.usefixtures("engine")
def test_clean_removes_the_disks_of_a_users_scenario_that_has_no_run(paths):
    cluster = LocalCluster(paths, temporary("my disks"))
    for _ in range(2):
        with contextlib.closing(cluster):
            cluster.own()
    folder = cluster.disks[0]
    write(folder, ["n1/segment-1"])
    backup = shutil.copytree(folder, folder.with_name(f"{folder.name}-backup"))
    before = files_in(backup)
    run("clean", "--force")
    assert list(folder.parent.iterdir()) == [backup]
    assert files_in(backup) == before
