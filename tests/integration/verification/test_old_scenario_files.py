"""Multi-Paxos scenarios from before the pre-vote, on local processes."""

import json

from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.utils.paths import PROJECT


def test_file_that_waits_for_a_duel_passes_unchanged(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    path = PROJECT / "tests/data/before_pre_vote/duel.yaml"
    assert run_scenarios([str(path)], "local", [], None, 0, None, as_json=True) == 0
    output = capsys.readouterr()
    assert json.loads(output.out)[0]["verdict"] == "ok"
    assert "pre_vote" in output.err
