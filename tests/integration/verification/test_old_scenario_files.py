"""Multi-Paxos scenarios from before the pre-vote, on local processes."""

import json

from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.scenarios.scenario_file import ScenarioFile
from orchestrator.utils.paths import PROJECT


def test_file_that_waits_for_a_duel_passes_without_the_pre_vote(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    text = (PROJECT / "tests/data/before_pre_vote/duel.yaml").read_text(encoding="utf-8")
    path = tmp_path / "duel.yaml"
    path.write_text(f"{text}pre_vote: false\n", encoding="utf-8")
    assert (
        run_scenarios([ScenarioFile.named(str(path))], "local", [], None, 0, None, as_json=True)
        == 0
    )
    (result,) = json.loads(capsys.readouterr().out)
    assert result["verdict"] == "ok"
    assert result["election"] == {"release": None, "pre_vote": False}
