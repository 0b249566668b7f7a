"""A scenario file that has only ``title`` and ``steps``."""

import json
import os
import subprocess
import sys

import pytest
from jsonschema import Draft7Validator

from orchestrator.scenarios import catalog
from orchestrator.scenarios.reading import read_with_data
from paxos import sandbox
from paxos.scenario import parse
from paxos.scenario.model import Command
from paxos.scenario.schema import json_schema

TITLE = "title: Two clients\n"
STEPS = """\
steps:
  - propose: {at: n1, value: apple}
  - propose: {at: n5, value: pear}
  - learned: {by: all, value: apple}
"""


@pytest.fixture
def path(tmp_path):
    """The path of a minimal scenario file."""
    path = tmp_path / "minimal.yaml"
    path.write_text(TITLE + STEPS, "utf-8")
    return path


def test_omitted_fields_have_defaults(path):
    scenario, data = read_with_data(path)
    assert scenario.node_counts == (5,)
    assert (scenario.expectations, scenario.must_happen, scenario.notice) == ((), (), "")
    Draft7Validator(json_schema()).validate(data)
    assert json_schema()["required"] == ["title"]
    assert json_schema()["anyOf"] == [{"required": ["steps"]}, {"required": ["sandbox"]}]


@pytest.mark.parametrize("world", ["sim", "local"])
def test_minimal_scenario_runs(path, world):
    call = [sys.executable, "-m", "orchestrator", "scenario", str(path), "--world", world]
    env = os.environ | {"PAXOS_LAB_HOME": str(path.parent)}
    done = subprocess.run(call, env=env, capture_output=True, check=False)
    assert done.returncode == 0, done
    verdict = json.loads((path.parent / "logs/latest/verdict.json").read_bytes())
    assert verdict["verdict"] == "ok"
    assert [check["met"] for check in verdict["expectations"]] == [True]  # All steps completed.


def test_sandbox_continues_and_exports_a_minimal_scenario(path):
    stories = {"minimal": read_with_data(path)[1]}
    recipe = {"v": 1, "seed": 7, "nodes": 5, "scenario": "minimal"}
    run_fields = {"world": "sim", "seed": recipe["seed"], "nodes": recipe["nodes"]}
    assert sandbox.run(recipe, stories)["scenario"] == stories["minimal"] | run_fields
    commands = [{"after": 60, "do": {"kill": "n2"}}]
    exported = sandbox.run(recipe | {"commands": commands}, stories)["scenario"]
    assert Command("kill", ("n2",)) in [step.action for step in parse("x", exported).steps]


@pytest.mark.parametrize("text", [TITLE + STEPS, STEPS + TITLE, TITLE + STEPS + "nodes: 7\n"])
def test_list_shows_the_node_count_that_the_parser_reads(path, text, monkeypatch, capsys):
    """``list`` has its own reader, which must apply the same default."""
    path.write_text(text, "utf-8")
    monkeypatch.setattr(catalog, "FOLDER", path.parent)
    catalog.print_scenarios(as_json=True)
    entry = json.loads(capsys.readouterr().out)[0]
    assert entry["title"] == "Two clients"
    assert tuple(entry["nodes"]) == read_with_data(path)[0].node_counts
