"""Writing a scenario: the ``new`` template, error reporting, and file encodings."""

import os
import shlex
import subprocess
import sys

import pytest
from click.testing import CliRunner
from jsonschema import Draft7Validator

from orchestrator.cli.commands.new import TEMPLATE
from orchestrator.cli.main import app
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_with_data
from orchestrator.scenarios.writing import schema_comment, write_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import SCHEMA
from paxos.scenario.schema import json_schema
from tests.support.core.scenarios import schema_of

TEXT = TEMPLATE.read_text("utf-8")


@pytest.fixture
def path(tmp_path, monkeypatch):
    """The path of a scenario file in the current directory."""
    monkeypatch.chdir(tmp_path)
    return tmp_path / "mine.yaml"


def read(path, text, encoding="utf-8"):
    """Save the text in this encoding and return the parsed data."""
    path.write_bytes(text.encode(encoding))
    return read_with_data(path)[1]


def errors(path, text, encoding="utf-8"):
    """Return the lines of the error that the text causes."""
    with pytest.raises(LabError) as refused:
        read(path, text, encoding)
    return str(refused.value).splitlines()


def line_of(part):
    """Return the number of the template line that contains ``part``."""
    return TEXT[: TEXT.index(part)].count("\n") + 1


@pytest.mark.parametrize("world", ["sim", "local"])
def test_new_scenario_runs_with_the_printed_command(path, world):
    output = CliRunner().invoke(app, ["new", "my story"]).output.splitlines()
    (command,) = (shlex.split(row) for row in output if row.endswith(world))
    places = {"PAXOS_LAB_HOME": str(path.parent)}
    call = [sys.executable, "-m", "orchestrator", *command[1:]]
    done = subprocess.run(call, env=os.environ | places, capture_output=True, check=False)
    assert done.returncode == 0, done


@pytest.mark.parametrize("name", ["mine", "mine.yaml", "", "./", "nowhere/other"])
def test_new_overwrites_nothing_and_needs_a_name(path, name):
    path.write_text("precious", "utf-8")
    assert isinstance(CliRunner().invoke(app, ["new", name]).exception, LabError)
    assert [file.read_text("utf-8") for file in path.parent.iterdir()] == ["precious"]


def test_every_scenario_file_points_to_the_schema(path):
    CliRunner().invoke(app, ["new", "mine"])
    data = read_with_data(path)[1]
    Draft7Validator(json_schema()).validate(data)
    write_scenario(path.with_stem("found"), data)
    for file in (path, path.with_stem("found"), *FOLDER.rglob("*.yaml")):
        assert schema_of(file) == SCHEMA
    assert schema_comment(FOLDER / "broken" / "x.yaml").endswith("=../schema.json\n")


SLIPS = [
    ("title:", "Titel:", "did you mean title?"),
    ("nodes: 5", "nodes: five", "whole number"),
    ("partition:", "partion:", "did you mean partition?"),
    ("n4, n5]]", "node4, n5]]", "did you mean n4?"),
    ("at: n1", "node: n1", "did you mean at?"),
    ("at: n5", "at:n5", "add a space after"),
    ("background: true", "background: yes", "true or false"),
    ("promise_received", "promise_recieved", "did you mean promise_received?"),
    ("heal: all", "restart: n1", "two steps: stop and start"),
    ("learned: {by: all}", "sleep: 5", "cannot sleep"),
    ("outcome: ok", "outcome: okay", "did you mean ok?"),
    ("by: all, value", "by: All, value", "did you mean all?"),
    ("count: 3", "cuont: 3", "did you mean count?"),
    ("event: value_", "evnt: value_", "did you mean event?"),
]


@pytest.mark.parametrize(
    ("right", "wrong", "reason"),
    [
        *SLIPS,
        ("steps:", "step:", "did you mean steps?"),
        ("propose:", "ask:", "valid fields: say"),
        ("await: second", "await: secnod", "did you mean second?"),
        ("of: first", "of: frist", "did you mean first?"),
        ("heal: all", "heal: wall2wall", "choose from partition"),
        ("heal: all", "heal: al", "did you mean all?"),
        ("heal: all", "repeat: {times: 9, steps: [kill: n8]}", "'n8' is not one of"),
        ("heal: all", "repaet: {times: 9, steps: [kill: n1]}", "did you mean repeat?"),
        ("heal: all", "learned:\n    by: all", "indented further"),
        ("nodes: 5", "manual: nope\nnodes: 5", "true or false"),
        ("heal: all", "crash: n1", "did you mean kill?"),
        ("at: n1", "on: n1", "did you mean at?"),
        ("value: pear", "value: pear, ripe", "needs quotes"),
        ("await: second", "say: alone", "is a heading"),
        ("heal: all", "\n  - ".join(["fire: {node: n1, timer: ask}"] * 2), "`manual: true`"),
        ("version: 1", "version:\xa01", "no-break space"),
        ("at: n1", "[[at]]: n1", "a key must be a word"),
        ("    heal", "\theal", "not tabs"),
        ("heals.", "heals: now.", "in quotes"),
        ("heals.", "heals\x07", "U+0007"),
    ],
)
def test_one_mistake_gives_one_error(path, right, wrong, reason):
    (row,) = errors(path, TEXT.replace(right, wrong, 1))
    assert row.startswith(f"{path}:{line_of(right)}: ")
    assert reason in row


def test_all_mistakes_are_reported_together(path):
    text = TEXT
    for right, wrong, _ in SLIPS:
        text = text.replace(right, wrong, 1)
    for row, (right, _, reason) in zip(errors(path, text), SLIPS, strict=True):
        assert f"{path}:{line_of(right)}: " in row
        assert reason in row


@pytest.mark.parametrize(
    ("name", "meant"),
    [("basci", "basic"), ("basic.yaml", "basic"), ("mine", "mine.yaml"), ("mien.yml", "mine.yaml")],
)
def test_misspelt_name_gets_a_suggestion(path, name, meant):
    path.touch()
    with pytest.raises(LabError, match=rf"did you mean {meant}\?"):
        find_scenario(name)


@pytest.mark.parametrize("name", ["own.YAML", "own.Yml"])
def test_yaml_suffix_is_recognised_in_any_case(path, name):
    CliRunner().invoke(app, ["new", name])
    assert [file.name for file in path.parent.iterdir()] == [name]
    assert read_with_data(find_scenario(name))[0].name == "own"
    with pytest.raises(LabError, match=rf"did you mean {name}\?"):
        find_scenario("own")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("end", ["\r\n", "\r", " \n"])
def test_encoding_and_line_endings_do_not_change_the_scenario(path, encoding, end):
    text = TEXT.replace("pear", "pêche")
    assert read(path, text.replace("\n", end), encoding) == read(path, text)


def test_legacy_encoding_is_rejected(path):
    (row,) = errors(path, TEXT.replace("heals", "héals").replace("\n", "\r\n"), "cp1252")
    assert row.startswith(f"{path}:{line_of('heals')}: ")
    assert row.endswith("save the file as UTF-8")


@pytest.mark.parametrize(
    "value", ["2024-01-02", "2024-13-45", "1_000", "!!str 5", "007", "1.50", "3", "true", "0x_"]
)
def test_value_keeps_its_original_spelling(path, value):
    text = TEXT.replace("at: n1", "at: n1, timeout_ms: 1_000")
    data = read(path, text.replace("value: apple", f"value: {value}"))
    assert data == read(path, text.replace("value: apple", f"value: '{value.split()[-1]}'"))
    assert data["steps"][1]["propose"]["timeout_ms"] == 1000
