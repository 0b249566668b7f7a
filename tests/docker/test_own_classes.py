"""Containers run a user's classes, on volumes of their own."""

import os

import pytest

from orchestrator.backends.docker.engine import containers_of, layouts_of, volumes_of
from paxos._exercises.file import assembled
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


@pytest.mark.timeout(600)
def test_scenario_and_state_use_the_containers_of_up_with_classes(tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(assembled(SOLUTIONS)[0])
    with lab_of(3, tmp_path) as lab:
        terminal = Terminal(lab.home, int(os.environ["PAXOS_LAB_PORT_BASE"]), has_engine=True)
        ordinary, own = layouts_of(3)

        def container_ids():
            return {one["Id"] for one in containers_of(lab.api, own).values()}

        try:
            terminal.done(f"up --nodes 3 --classes {file}")
            started = container_ids()
            assert "your classes in mine.py" in terminal.done("scenario sizes -q")
            assert container_ids() == started != set()
            assert "learned by 3 of 3" in terminal.done("state")
            assert terminal.answer("propose n1 fig")["instance"] > 1
        finally:
            terminal.done("down")
        assert not volumes_of(lab.api, own)
        assert not volumes_of(lab.api, ordinary)
