"""`down` checks the saved events of containers whose daemon was killed."""

import os

import pytest

from tests.support.docker_lab import lab_of
from tests.support.terminal import Terminal
from tests.support.web.violated_runs import assert_every_route_says_violated, kill_daemon, violate


@pytest.mark.timeout(600)
def test_down_reports_the_violation(tmp_path):
    with lab_of(3, tmp_path) as lab:
        terminal = Terminal(lab.home, int(os.environ["PAXOS_LAB_PORT_BASE"]), has_engine=True)
        try:
            violate(terminal, "single", "docker")
            kill_daemon(terminal)
            assert "Safety was violated" in terminal.done("down", 1)
        finally:
            terminal.done("down")
        assert_every_route_says_violated(lab.home)
