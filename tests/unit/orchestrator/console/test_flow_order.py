"""The order of a printed run, its folded repeats, and the sentences about faults."""

from pathlib import Path

import pytest

from orchestrator.live import scenario_export
from orchestrator.scenarios.multi_catalog import MULTI_DEMO
from orchestrator.scenarios.reading import read_scenario
from paxos.events import narrate
from tests.support.multi.transcripts import events_of, run_of, scenario_of, transcript_of, unmet

PUT = {"put": {"key": "k", "value": "a", "at": "n1"}}


def in_order(text, *parts):
    places = [text.index(part) for part in parts]
    return places == sorted(places)


@pytest.mark.parametrize("file", MULTI_DEMO, ids=lambda file: Path(file).stem)
def test_demo_scenario_meets_its_expectations_in_any_interleaving(file):
    scenario = read_scenario(Path(file))
    assert [unmet(run_of(scenario, seed)) for seed in range(5)] == [[]] * 5


def test_paused_node_handles_earlier_messages_below_its_resume():
    write = {"put": {"key": "k", "value": "b", "at": "n2"}}
    steps = PUT, {"applied": {}}, {"pause": "n1"}, write, {"resume": "n1"}, {"applied": {}}
    text = transcript_of(run_of(scenario_of(*steps)))
    assert in_order(text, "n1 paused", "n1 resumed", "n1 gives up")


def test_workload_is_summarised_after_its_events_and_repeats_are_folded():
    workload = {"workload": {"clients": 4, "operations": 60, "at": ["n1", "n3"]}, "limit_s": 200}
    text = transcript_of(run_of(scenario_of(PUT, {"cut": ["n1", "n3"]}, workload)))
    assert in_order(text, "A workload starts", "more follow]", "Workload: 4 clients")
    assert text.count("Entries(") < 8


def test_one_way_cut_names_its_senders_and_receivers():
    cut = {"cut_one_way": {"name": "deaf", "from": ["n1", "n2"], "to": "n3"}}
    assert "from n1 and n2 to n3 are lost" in transcript_of(run_of(scenario_of(PUT, cut)))


def test_refused_start_has_a_row():
    damage = {"disk_fault": {"node": "n3", "fault": "corrupt"}}
    run = run_of(scenario_of(PUT, {"applied": {}}, {"kill": "n3"}, damage, {"refuses": "n3"}))
    assert "n3 has ended with exit code 3" in transcript_of(run)


def test_sentences_give_only_the_size_of_a_long_value():
    run = run_of(scenario_of({"put": {"key": "k", "value": "x" * 32768}}))
    assert max(len(narrate(event)) for event in events_of(run)) < 300


def test_export_escapes_bidirectional_controls():
    assert scenario_export.as_yaml({"value": "a\u202eb"}) == 'value: "a\\u202eb"\n'


def test_one_way_cut_without_a_direction_is_said_to_cut_both_directions():
    cut = {"cut_one_way": {"name": "n1"}}
    assert "lost in both directions" in transcript_of(run_of(scenario_of(PUT, cut)))
