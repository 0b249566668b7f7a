"""Containers run a user's classes, on volumes of their own."""

import pytest

from orchestrator.backends.docker.engine import layouts_of, volumes_of
from paxos._exercises.file import assembled
from tests.support.core.exercise_answers import SOLUTIONS, edited
from tests.support.docker_lab import lab_of
from tests.support.terminal import latest_verdict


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
        assert not any(volumes_of(lab.api, layout) for layout in layouts_of(5))
