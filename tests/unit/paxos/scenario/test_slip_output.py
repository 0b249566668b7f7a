"""How `scenario` and `wait` report slips."""

import json
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands import steps
from orchestrator.cli.main import app
from orchestrator.scenarios.slips import search
from orchestrator.utils.paths import HOME_VARIABLE

FILE = """\
title: Slips
nodes: [3, 5]
steps:
  - repeat:
      times: 2
      steps:
        - say: Nothing is cut.
          heal: all
  - hold: {name: guard, kinds: nack}
  - partition: [[n1, n2], [n3]]
  - propose: {at: n1, value: apple, timeout_ms: 500}
must_happen:
  - fact: no node exited
    lines:
      - {event: run_started}
      - absent:
          event: node_exited
          node: n1
show:
  - {event: nack_sent, ballot: 2}
"""
CORRECTED = FILE.replace("node: n1", "of: n1")


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    (tmp_path / "mine.yaml").write_text(FILE)


def run(*options, name="mine.yaml"):
    return CliRunner().invoke(app, ["scenario", name, "--world", "sim", "--seed", "1", *options])


def fail(*_):
    raise RuntimeError("a planted bug")


def test_json_has_level_and_line_of_each_slip_of_each_run():
    done = run("--json")
    slips = [
        [(slip["level"], slip["file"], slip["line"]) for slip in entry["warnings"]]
        for entry in json.loads(done.stdout)
    ]
    heal, partition, show = (("warning", "mine.yaml", line) for line in (8, 10, 20))
    absent = ("error", "mine.yaml", 18)
    guard = ("note", "mine.yaml", 9)
    assert slips == [[absent, heal, show, guard], [absent, heal, partition, show, guard]]
    assert done.exit_code == 1


@pytest.mark.parametrize("options", [(), ("-q",), ("-v",)])
def test_each_slip_is_printed_once_for_all_cluster_sizes(options):
    output = run(*options).stdout
    assert (output.count("warning: mine.yaml:"), output.count("note: mine.yaml:9:")) == (3, 1)
    assert "mine.yaml:18:" in output


def test_bundled_scenario_with_timing_guard_has_no_note():
    (entry,) = json.loads(run("--json", name="votes-after-compaction").stdout)
    assert entry["warnings"] == []


def test_warnings_alone_do_not_fail_a_run(tmp_path):
    (tmp_path / "mine.yaml").write_text(CORRECTED)
    done = run("--json", "--nodes", "3")
    assert json.loads(done.stdout)[0]["warnings"]
    assert done.exit_code == 0


def test_error_is_saved_as_an_unmet_expectation(tmp_path):
    (entry,) = json.loads(run("--json", "--nodes", "3").stdout)
    saved = json.loads((tmp_path / entry["folder"] / "verdict.json").read_bytes())
    assert [result["met"] for result in saved["expectations"]] == [True, False]
    assert saved["expectations"][1]["evidence"].startswith("mine.yaml:18: ")
    assert CliRunner().invoke(app, ["check"]).exit_code == 1


@pytest.mark.parametrize(("killed", "exit_code"), [("n1", 1), ("n3", 0)])
def test_file_that_follows_the_advice_fails_only_if_its_fact_is_false(killed, exit_code, tmp_path):
    text = FILE.replace("must_happen:", f"  - kill: {killed}\nmust_happen:")
    (tmp_path / "mine.yaml").write_text(text)
    (entry,) = json.loads(run("--json", "--nodes", "3").stdout)
    advice = entry["warnings"][0]["text"].split("`")[-2]
    (tmp_path / "mine.yaml").write_text(text.replace("node: n1", advice))
    assert (entry["exit_code"], run("--nodes", "3").exit_code) == (1, exit_code)


@pytest.mark.parametrize(("killed", "exit_code"), [("leader", 1), ("n3", 0)])
def test_fact_of_only_one_election_is_met_only_by_one_election(killed, exit_code, tmp_path):
    (tmp_path / "mine.yaml").write_text(
        "{title: t, protocol: multi, nodes: 3, "
        f"steps: [put: {{key: a, value: b, at: n1}}, kill: {killed}, get: a], must_happen: "
        "[{fact: f, lines: [event: leader_elected, absent: {event: leader_elected}]}]}"
    )
    assert run().exit_code == exit_code


@pytest.mark.parametrize(
    "fields",
    [
        "steps: [kill: n1, wait: LINES]",
        "must_happen: [{fact: f, lines: LINES}], sandbox: {commands: [{after: 5, do: {kill: n1}}]}",
    ],
)
def test_error_also_fails_a_wait_and_a_sandbox_export(fields, tmp_path):
    lines = "[event: run_started, absent: {event: node_exited, node: n1}]"
    (tmp_path / "mine.yaml").write_text(f"{{title: t, {fields.replace('LINES', lines)}}}")
    (entry,) = json.loads(run("--json").stdout)
    assert (entry["exit_code"], entry["warnings"][0]["level"]) == (1, "error")


def test_bug_in_a_rule_keeps_the_log_but_lets_no_run_pass(monkeypatch, tmp_path):
    def events_of(done):
        (entry,) = json.loads(done.stdout)
        return entry["verdict"], (tmp_path / entry["folder"] / "n1.jsonl").read_bytes()

    (tmp_path / "mine.yaml").write_text(CORRECTED)
    expected = events_of(run("--json", "--nodes", "3"))
    monkeypatch.setattr(search, "find_slips", fail)
    done = run("--json", "--nodes", "3")
    assert (events_of(done), done.exit_code) == (expected, 1)


def test_slips_have_no_line_if_the_file_is_deleted_during_the_run(monkeypatch, tmp_path):
    find_slips = search.find_slips

    def delete_and_find(*arguments):
        (tmp_path / "mine.yaml").unlink()
        return find_slips(*arguments)

    monkeypatch.setattr(search, "find_slips", delete_and_find)
    (entry,) = json.loads(run("--json", "--nodes", "3").stdout)
    assert [slip["line"] for slip in entry["warnings"]] == [None] * 4


@pytest.fixture
def live_run(monkeypatch):
    client = SimpleNamespace(
        run="r",
        world="local",
        node_count=3,
        protocol="single",
        spec=ClusterSpec("local", 3),
        order=lambda *_: {"ok": True, "sentence": "Done.", "exit_code": 0},
    )
    monkeypatch.setattr(steps, "_connect", lambda *_: client)


@pytest.mark.usefixtures("live_run")
def test_wait_refuses_an_absent_that_cannot_match():
    patterns = "[{event: run_started}, {absent: {event: node_exited, node: n1}}]"
    done = CliRunner().invoke(app, ["wait", patterns, "--json"])
    assert done.exit_code == 2
    assert "`of: n1`" in json.loads(done.stdout)["sentence"]


@pytest.mark.usefixtures("live_run")
@pytest.mark.parametrize(("node", "levels"), [("n2", []), ("n4", ["warning"])])
def test_wait_reports_slips_and_still_waits(node, levels):
    done = CliRunner().invoke(app, ["wait", "value_learned", f"node={node}", "--json"])
    assert [slip["level"] for slip in json.loads(done.stdout)["warnings"]] == levels
    assert (done.exit_code, bool(done.stderr)) == (0, bool(levels))
