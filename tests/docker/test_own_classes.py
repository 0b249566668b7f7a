"""Containers run a user's classes, on volumes of their own."""

import os
import signal

import pytest

from orchestrator.admin.discovery import current_cluster
from orchestrator.admin.live_client import run_owners
from orchestrator.backends.docker.engine import containers_of, layouts_of, volumes_of
from orchestrator.backends.docker.provision import start_temporary
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.utils.classes_file import read_snapshot
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.grading.exercises.file import assembled
from tests.support.core.exercise_answers import SOLUTIONS, edited
from tests.support.docker_lab import lab_of
from tests.support.terminal import Terminal, latest_verdict


@pytest.mark.timeout(600)
def test_acceptor_that_does_not_store_its_vote_fails_restart_all(tmp_path):
    name, forgetful = edited("on_accept", "state.persist(), ", "")
    # Compose must not take the dollar sign for a variable.
    file = tmp_path / "my $ paxos.py"
    file.write_text(assembled(SOLUTIONS | {name: forgetful})[0])
    with lab_of(5, tmp_path) as lab:
        done = lab.run("scenario", "restart-all", "--world", "docker", "--classes", str(file))
        assert done.returncode == 1, done.stdout + done.stderr
        assert latest_verdict(tmp_path)["violations"][0]["rule"] == "R6"
        assert latest_verdict(tmp_path)["rules"]["agreement"]["verdict"] == "violated"
        assert not any(volumes_of(lab.api, layout) for layout in layouts_of(5))


@pytest.mark.thorough
@pytest.mark.timeout(600)
def test_up_works_with_the_corrected_file_after_an_import_failed_in_the_containers(tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(assembled(SOLUTIONS)[0] + "import rich\n")
    up = "up", "--nodes", "3", "--classes", str(file)
    with lab_of(3, tmp_path) as lab:
        _, own = layouts_of(3)
        failed = lab.run(*up)
        assert (failed.returncode, "'rich'" in failed.stderr) == (2, True), failed.stderr
        assert not containers_of(lab.api, own)
        assert not volumes_of(lab.api, own)
        assert current_cluster(LabPaths(lab.home)) is None
        file.write_text(assembled(SOLUTIONS)[0])
        lab.done(*up)


@pytest.mark.timeout(600)
def test_containers_of_classes_are_used_and_outlast_their_daemon(tmp_path):
    """Commands find, repair and remove the containers after the daemon was killed."""
    file = tmp_path / "mine.py"
    file.write_text(assembled(SOLUTIONS)[0], newline="\r\n")
    with lab_of(3, tmp_path) as lab:
        terminal = Terminal(lab.home, int(os.environ["PAXOS_LAB_PORT_BASE"]), has_engine=True)
        paths, (ordinary, own) = LabPaths(lab.home), layouts_of(3)
        names = [own.container_name(number) for number in own.node_ids]

        def container_ids():
            return {container["Id"] for container in containers_of(lab.api, own).values()}

        try:
            terminal.done(f"up --nodes 3 --classes {file}")
            started = container_ids()
            assert "your classes in mine.py" in terminal.done("scenario sizes -q")
            assert container_ids() == started != set()
            assert "learned by 3 of 3" in terminal.done("state")
            assert terminal.answer("propose n1 fig")["instance"] > 1

            (daemon,) = run_owners(paths)
            os.kill(daemon.process, signal.SIGKILL)
            for name in names:
                lab.api.stop(name)
            (paths.state / "current.json").unlink()
            assert current_cluster(paths).spec.classes == read_snapshot(file)

            terminal.done("up --nodes 3 --disk-faults", 2)
            with pytest.raises(LabError, match="make down"):
                start_temporary(
                    paths, ClusterSpec("docker", 3, disks=DiskUse.TEMPORARY, manual=True), print
                )

            terminal.done(f"up --nodes 3 --classes {file}")
            assert {containers_of(lab.api, own)[name]["State"] for name in names} == {"running"}
            assert "fig" in terminal.done("state")

            terminal.done("kill n3")
            terminal.done("disk-fault n3 lose")
            assert "down" in lab.json("status")["out"][0]["next"]
            # The exit code says that a fault remains. No attempt is made to start the node.
            assert "n3 stays down" in " ".join(terminal.done("down", 1).split())
        finally:
            terminal.done("down")
        assert not volumes_of(lab.api, own)
        assert not volumes_of(lab.api, ordinary)
