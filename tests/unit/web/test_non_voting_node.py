"""The page opens a log in which a node was recovered and passes wishes on, through gates."""

import json
from functools import reduce

import pytest
from playwright.sync_api import expect

from orchestrator.results.index.file import encode_columns
from paxos.events import line_id
from paxos.events.fold import empty, fold
from paxos.scenario.model import GateRule
from tests.support.web.replay import place, reopened, run, shared
from tests.support.web.server import serving, write_run
from tests.unit.orchestrator.test_index import theirs
from tests.unit.paxos.test_non_voting_node import outcome_at_n3, recovered
from tests.unit.web.test_reducer import page

__all__ = ["shared"]

VISIT = {"reduced_motion": "reduce"}
RUN = "20260101-recovered"


@pytest.fixture(scope="module")
def world():
    """A wish is dropped once, then held, and then chosen."""
    world, faults = recovered()
    faults.rule(GateRule("drop", "loss", sources=("n3",), to=("n1",), percent=100))
    faults.rule(GateRule("hold", "wait", sources=("n3",), to=("n2",)))
    world.after(10**9, faults.heal)
    assert outcome_at_n3(world) == "chosen"
    return world


@pytest.fixture(scope="module")
def address(world, tmp_path_factory):
    """The page, with that run."""
    logs = tmp_path_factory.mktemp("logs")
    write_run(logs, RUN, world.lines)
    with serving(logs) as url:
        yield url


def test_python_and_the_page_make_the_same_of_it(world, tmp_path):
    """No line is refused; state and index are equal."""
    state = reduce(fold, world.lines, empty())
    assert not any(page("problem", world.lines))
    assert page("fold", world.lines)[-1] == json.loads(json.dumps(state))
    assert theirs(world.log(), tmp_path) == encode_columns(world.log(), [], "events.jsonl")


@pytest.mark.browser
def test_the_page_tells_of_a_passed_wish(world, shared):
    """In the catalogue's words."""
    at = line_id(world.lines[place(world.lines, "wish_passed")])
    expect(reopened(shared, run(RUN, at=at)).locator("body")).to_contain_text("n3 has no vote")
