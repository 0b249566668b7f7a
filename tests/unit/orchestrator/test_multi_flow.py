"""The bundled Multi-Paxos scenarios, and what the terminal prints for a Multi-Paxos run."""

import json

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.console._multi import labels
from orchestrator.console.explanations import why_text
from orchestrator.scenarios.catalog import _broken_multi_names, _multi_paths, scenario_names
from orchestrator.scenarios.files import find_scenario, read_scenario
from paxos.checker import OK, check_lines
from paxos.events import narrate
from tests.support.multi.transcripts import (
    FOLDER,
    events_of,
    run_of,
    scenario_of,
    transcript_of,
    unmet,
)

NAMES = list(_multi_paths())


@pytest.mark.parametrize("name", NAMES)
def test_bundled_scenario_passes_with_several_seeds(name):
    """Its expectations are met, safety holds, and its text fits in 80 columns."""
    scenario = read_scenario(find_scenario(name))
    assert (scenario.name, scenario.protocol) == (name, "multi")
    assert all((scenario.predict, scenario.must_happen, scenario.notice))
    for seed in range(8):
        run = run_of(scenario, seed)
        assert unmet(run) == [], seed
        assert check_lines(events_of(run)).verdict == OK
        assert max(map(len, transcript_of(run).splitlines())) <= 80


@pytest.mark.parametrize("name", NAMES)
def test_transcript_is_the_stored_one(name):
    """After a deliberate change, run ``python -m tests.support.multi.transcripts``."""
    run = run_of(read_scenario(find_scenario(name)))
    assert transcript_of(run) == (FOLDER / f"{name}.txt").read_text("utf-8")


def test_list_has_a_heading_for_them():
    """They are not among the single-decree scenarios."""
    text = CliRunner().invoke(app, ["list"]).output
    section = text.partition("Scenarios for Multi-Paxos:\n\n")[2].partition("\n\n")[0]
    assert [row.split()[0] for row in section.splitlines()] == NAMES
    entries = json.loads(CliRunner().invoke(app, ["list", "--json"]).output)
    multi = [one for one in entries if one.get("protocol") == "multi"]
    assert [one["name"] for one in multi if one["variant"] is None] == NAMES
    assert [one["name"] for one in multi if one["variant"]] == _broken_multi_names()
    assert len(NAMES) >= 7
    assert not set(NAMES) & set(scenario_names())


def test_keys_and_values_cannot_imitate_the_output():
    """Quotes and control characters are escaped in the flow and in the sentences."""
    key = "a' = 'b\n\x1b[2J"
    run = run_of(scenario_of({"put": {"key": key, "value": "x, y=z"}}, {"get": key}))
    assert r"put 'a\' = \'b��[2J'='x, y=z'" in transcript_of(run)
    sentences = [narrate(event) for event in events_of(run)]
    assert r"Call 2: a client asks n1 to get 'a\' = \'b��[2J'." in sentences
    assert r"n1 proposes put 'a\' = \'b��[2J' = 'x, y=z' in slot 1." in sentences


def test_long_values_are_shortened():
    """The log has only the size and the hash of a long value."""
    run = run_of(scenario_of({"put": {"key": "k", "value": "x" * 5000}}, {"get": "k"}))
    text = transcript_of(run)
    assert "get k: <5,000 bytes>" in text
    assert max(map(len, text.splitlines())) <= 80


def test_long_run_leaves_out_routine_slots_and_says_so():
    """The first slot and every client's result remain."""
    put = {"put": {"key": "k", "value": "v"}}
    text = transcript_of(run_of(scenario_of({"repeat": {"times": 30, "steps": [put]}})))
    assert "[not shown: phase 2 of 29 slots from here on]" in text
    assert text.count("Accept(") == 1
    assert text.count(": ok, revision") == 30
    assert " 24 commands " in text


def test_nine_nodes_share_columns_and_ascii_has_no_arrows():
    """Nine columns would not fit."""
    run = run_of(scenario_of({"put": {"key": "k", "value": "v"}}, {"applied": {}}, nodes=9))
    text = transcript_of(run, ascii_only=True)
    assert "slot  batch  n1 n2 n3 n4 n5 n6 n7 n8 n9\n" in text
    assert text.isascii()


def test_run_without_requests_has_no_table():
    """There is no slot to show."""
    assert transcript_of(run_of(scenario_of({"kill": "n1"}))) == "  n1 killed with SIGKILL\n"


@pytest.mark.parametrize(
    ("result", "text"),
    [
        ({"status": "mismatch", "found": False}, "not swapped, no such key"),
        (
            {"status": "mismatch", "found": True, "entry": {"value": "c"}},
            "not swapped, the value is c",
        ),
        ({"status": "store_full", "found": True}, "refused, the store is full"),
    ],
)
def test_result_of_a_cas_that_changed_nothing(result, text):
    """The row gives the reason."""
    command = {"op": "cas", "key": "k", "value": "b", "compare": "value", "expected": "a"}
    assert labels.result_label(command, result) == f"cas k=b if a: {text}"


def test_a_start_on_a_new_disk_is_not_called_a_restart_from_disk():
    """The node that kept its own empty disk is described differently."""
    text = transcript_of(run_of(read_scenario(find_scenario("new-disk-votes"))))
    assert "n2 started on the new disk, with no record of earlier promises or votes" in text
    assert "n3 restarted from disk: no checkpoint, nothing accepted" in text


def test_slots_of_later_epochs_have_short_names_in_sentences(tmp_path):
    """Events, violations and `--why` all show slot 1,000,000,002 as 1.2. JSON keeps the number."""
    events = events_of(run_of(scenario_of({"replace": "n3"}, {"put": {"key": "a", "value": "1"}})))
    applied = next(e for e in events if e["event"] == "slot_applied" and e["slot"] == 10**9 + 2)
    assert "slot 1.2 " in narrate(applied)
    assert [text for text in map(narrate, events) if "1000000" in text] == []

    paths = [tmp_path / "run.jsonl"]
    paths[0].write_text("".join(f"{json.dumps(event)}\n" for event in events), "utf-8")
    assert why_text(paths, "slot:1.2").startswith("Slot 1.2:")
    assert why_text(paths, "slot:1000000002") == why_text(paths, "slot:1.2")
    assert "1000000" not in why_text(paths, "all")

    verdict = check_lines([e | {"slot": 10**9 + 1} if e is applied else e for e in events])
    assert "it had reached slot 1.1 " in " ".join(verdict.as_text().split())
    assert "was violated in slot 1.1:" in verdict.as_text()
    assert "1000000" not in verdict.as_text()
    assert verdict.violations[0].instance > 10**9
