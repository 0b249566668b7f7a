"""Multi-Paxos scenarios from before the pre-vote, on local processes."""

import json

from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.utils.paths import PROJECT


def test_file_that_waits_for_a_duel_passes_unchanged(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    path = PROJECT / "tests/data/before_pre_vote/duel.yaml"
    assert run_scenarios([str(path)], "local", [], None, 0, None, as_json=True) == 0
    output = capsys.readouterr()
    (result,) = json.loads(output.out)
    assert result["verdict"] == "ok"
    assert result["election"] == {"release": None, "pre_vote": False}
    assert "pre_vote" in output.err
