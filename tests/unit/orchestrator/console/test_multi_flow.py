"""The bundled Multi-Paxos scenarios, and what the terminal prints for a Multi-Paxos run."""

import json

import pytest
from click.testing import CliRunner
from rich.cells import cell_len

from orchestrator.cli.main import app
from orchestrator.console.explanations import why_text
from orchestrator.console.multi import labels
from orchestrator.scenarios.catalog import scenario_names
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.multi_catalog import broken_multi_names, multi_paths
from orchestrator.scenarios.reading import read_scenario
from paxos.checker import OK, check_lines
from paxos.events import narrate
from tests.support.multi.transcripts import (
    events_of,
    run_of,
    scenario_of,
    transcript_of,
    unmet,
)
from tests.support.thorough import THOROUGH
from tests.support.transcripts import assert_transcript

NAMES = list(multi_paths())


@pytest.mark.parametrize("name", NAMES)
def test_bundled_scenario_passes_with_several_seeds(name):
    """Its expectations are met, safety holds, and its text fits in 80 columns."""
    scenario = read_scenario(find_scenario(name))
    assert (scenario.name, scenario.protocol) == (name, "multi")
    assert all((scenario.predict, scenario.must_happen, scenario.notice))
    for seed in range(8 if THOROUGH else 2):
        run = run_of(scenario, seed)
        assert unmet(run) == [], seed
        assert check_lines(events_of(run)).verdict == OK
        assert max(map(len, transcript_of(run).splitlines())) <= 80


@pytest.mark.parametrize("name", NAMES)
def test_transcript_is_the_stored_one(name):
    run = run_of(read_scenario(find_scenario(name)))
    assert_transcript(f"multi-flow/{name}", transcript_of(run))


def test_repeated_pre_votes_of_a_minority_take_few_rows():
    late = {"put": {"key": "x", "value": "2", "at": "n4", "timeout_ms": 9_000}}
    first = {"put": {"key": "x", "value": "1", "at": "n1"}}
    split = {"partition": [["n1", "n2", "n3"], ["n4", "n5"]]}
    run = run_of(scenario_of(first, {"applied": {}}, split, late, nodes=5))
    assert sum(event["event"] == "multi_prevote_sent" for event in events_of(run)) > 40
    text = transcript_of(run)
    assert 1 <= text.count("PreVote") <= 2
    assert 1 <= text.count("Route(") <= 4


def test_list_marks_multi_paxos_scenarios_with_their_protocol():
    entries = json.loads(CliRunner().invoke(app, ["list", "--json"]).output)
    multi = [entry for entry in entries if entry.get("protocol") == "multi"]
    assert [entry["name"] for entry in multi if entry["variant"] is None] == NAMES
    assert [entry["name"] for entry in multi if entry["variant"]] == broken_multi_names()
    assert len(NAMES) >= 7
    assert not set(NAMES) & set(scenario_names())


def test_keys_and_values_cannot_imitate_the_output():
    key = "a' = 'b\n\x1b[2J"
    run = run_of(scenario_of({"put": {"key": key, "value": "x, y=z"}}, {"get": key}))
    sentences = [narrate(event) for event in events_of(run)]
    for text in (transcript_of(run), *sentences):
        assert "\x1b" not in text
        assert "a' = 'b" not in text
    with_key = [f"{text}\n" for text in sentences if "[2J" in text]
    assert_transcript("multi-flow/escaped-key", "".join([transcript_of(run), "\n", *with_key]))


def test_long_values_are_shortened():
    """The log has only the size and the hash of a long value."""
    run = run_of(scenario_of({"put": {"key": "k", "value": "x" * 5000}}, {"get": "k"}))
    text = transcript_of(run)
    assert_transcript("multi-flow/long-value", text)
    assert max(map(len, text.splitlines())) <= 80


def test_closing_table_aligns_wide_characters():
    puts = ({"put": {"key": "k", "value": value}} for value in ("李明", "abcd"))
    table = transcript_of(run_of(scenario_of(*puts))).partition("Replicated log")[2]
    starts = [row.partition("applied")[0] for row in table.splitlines() if "applied" in row]
    assert any("李明" in start for start in starts)
    assert len(set(map(cell_len, starts))) == 1


def test_long_run_leaves_out_routine_slots_and_says_so():
    """The first slot and every client's result remain."""
    put = {"put": {"key": "k", "value": "v"}}
    text = transcript_of(run_of(scenario_of({"repeat": {"times": 30, "steps": [put]}})))
    assert_transcript("multi-flow/long-run", text)


def test_nine_nodes_share_columns_and_ascii_has_no_arrows():
    """Nine columns would not fit."""
    run = run_of(scenario_of({"put": {"key": "k", "value": "v"}}, {"applied": {}}, nodes=9))
    text = transcript_of(run, ascii_only=True)
    assert_transcript("multi-flow/nine-nodes", text)
    assert text.isascii()


def test_run_without_requests_has_no_table():
    """There is no slot to show."""
    assert_transcript("multi-flow/no-requests", transcript_of(run_of(scenario_of({"kill": "n1"}))))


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
    command = {"op": "cas", "key": "k", "value": "b", "compare": "value", "expected": "a"}
    assert labels.result_label(command, result) == f"cas k=b if a: {text}"


def test_a_start_on_a_new_disk_is_not_called_a_restart_from_disk():
    text = transcript_of(run_of(read_scenario(find_scenario("new-disk-votes"))))
    assert_transcript("multi-flow/new-disk-votes", text)


def test_slots_of_later_epochs_have_short_names_in_sentences(tmp_path):
    events = events_of(run_of(scenario_of({"replace": "n3"}, {"put": {"key": "a", "value": "1"}})))
    applied = next(e for e in events if e["event"] == "slot_applied" and e["slot"] == 10**9 + 2)
    assert [text for text in map(narrate, events) if "1000000" in text] == []

    paths = [tmp_path / "run.jsonl"]
    paths[0].write_text("".join(f"{json.dumps(event)}\n" for event in events), "utf-8")
    spellings = "slot:e1:2", "e1:2", "slot:1.2", "slot:1000000002"
    assert len({why_text(paths, spelling) for spelling in spellings}) == 1
    assert "1000000" not in why_text(paths, "all")

    verdict = check_lines([e | {"slot": 10**9 + 1} if e is applied else e for e in events])
    texts = narrate(applied), why_text(paths, "slot:1.2"), verdict.as_text()
    assert_transcript("multi-check/later-epoch", "\n\n".join(texts) + "\n")
    assert "1000000" not in verdict.as_text()
    assert verdict.violations[0].instance > 10**9
