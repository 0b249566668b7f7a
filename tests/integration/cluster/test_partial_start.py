"""A command that starts several nodes, of which one refuses its disk."""

import pytest

from orchestrator.scenarios.reading import read_scenario
from paxos.scenario.model import Command
from tests.released.lab_home import lab, live_cluster
from tests.released.played import events_of

pytestmark = pytest.mark.timeout(300)


def test_nodes_that_started_are_recorded_although_another_refused(tmp_path):
    with live_cluster(tmp_path, "--disk-faults", down_exit_codes=(1,)):
        for command in ("propose n1 apple", "kill n1 n2 n3", "disk-fault n2 lose"):
            lab(tmp_path, *command.split())
        lab(tmp_path, "start", "n1", "n2", "n3", exit_codes=(2,))
        lab(tmp_path, "propose", "n3", "pear")
    run = tmp_path / "logs" / "latest"
    events = events_of((run / "events.jsonl").read_bytes())
    restarted = [event["targets"] for event in events if event["event"] == "fault_undone"]
    assert restarted == [["n1"], ["n3"]]
    assert [event["of"] for event in events if event.get("exit_code") == 3] == ["n2"]
    assert max(event["incarnation"] for event in events if event["node"] == "n1") == 2
    actions = [step.action for step in read_scenario(run / "scenario.yaml").steps]
    assert Command("start", ("n1", "n3")) in actions
