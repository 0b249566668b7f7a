"""The web UI reads a run's quorum sizes as Python does."""

import json

import pytest

from orchestrator.course.assets.stories import story_files
from tests.support.paths import ROOT
from tests.support.web.indexer import column_of, header_of, index_of
from tests.support.web.reducer import assert_terminal_agrees, folded


def events_of(story):
    return [json.loads(row) for row in story_files(story)["events.jsonl"].splitlines()]


def folded_by_both(lines):
    state = folded(lines)
    assert_terminal_agrees(lines, state)
    return state


@pytest.mark.parametrize(
    ("story", "chosen"), [("flexible-quorums", ["apple"]), ("disjoint-quorums", ["apple", "pear"])]
)
def test_state_and_index_count_two_acceptors_as_a_phase_2_quorum(story, chosen):
    instances = folded_by_both(events_of(story))["instances"]
    choices = instances["1"]["chosen"]
    assert [(c["value"], len(c["acceptors"])) for c in choices] == [(v, 2) for v in chosen]
    index = index_of(story_files(story)["events.jsonl"])
    quorums = [header_of(index)["quorums"][code] for code in column_of(index, "chosen.quorum")]
    assert quorums == [c["acceptors"] for view in instances.values() for c in view["chosen"]]


@pytest.mark.parametrize("sizes", [[0, 2], [4, 6], [4], ["4", 2], {"length": 2}])
def test_invalid_sizes_in_a_log_are_not_used(sizes):
    started = next(line for line in events_of("flexible-quorums") if "quorums" in line)
    assert "quorums" not in folded_by_both([started | {"quorums": sizes}])


def test_formula_for_a_majority_is_written_once():
    sources = (path for path in ROOT.glob("web/**/*.js") if "node_modules" not in path.parts)
    names = [path.name for path in sources if "/ 2) + 1" in path.read_text("utf-8")]
    assert names == ["quorums.js"]
