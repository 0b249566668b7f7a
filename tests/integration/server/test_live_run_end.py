"""The state that a live run leaves behind when it ends, and how that is reported."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from orchestrator.scenarios.reading import read_scenario
from paxos.check import check_and_replay_path
from paxos.checker import OK
from paxos.events import Event
from tests.support.web.server import Listener, Page, lab_web, live_run

pytestmark = pytest.mark.timeout(600)
UNDONE = "every fault was undone in the end"


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("home")


@pytest.fixture(scope="module")
def site(home: Path) -> Iterator[Page]:
    """A web server whose live runs use three local processes."""
    with lab_web(home, "--world", "local", "--nodes", "3") as (page, _):
        yield page


@pytest.fixture
def run(site: Page) -> Iterator[str]:
    """A live run, which is ended after the test unless the test did."""
    with live_run(site) as name:
        yield name


def ended(site: Page, home: Path) -> tuple[str, Path]:
    """End the run, and return the reply and the run's folder."""
    status, answer = site.post("live/end", {})
    assert status == 200, answer
    assert answer["is_undone"] is True
    return answer["sentence"], home / "logs" / answer["run"]


def expectation(folder: Path) -> tuple[bool, str]:
    """Return whether every fault was undone, and the evidence."""
    check = json.loads((folder / "verdict.json").read_bytes())["expectations"][0]
    assert check["expectation"] == UNDONE
    return check["met"], check["evidence"]


def events_of(folder: Path) -> list[Event]:
    return [json.loads(row) for row in (folder / "events.jsonl").read_text("utf-8").splitlines()]


def begin_and_learn(site: Page) -> None:
    """Have a value chosen, so that each disk holds something."""
    with Listener(site) as listener:
        site.command(propose={"at": "n1", "value": "pear"})
        listener.until_all(
            *({"event": "value_learned", "node": node} for node in ("n1", "n2", "n3"))
        )


def still_down(events: list[Event]) -> set[str]:
    """Return the nodes that have not restarted since their last exit."""
    down: set[str] = set()
    for event in events:
        if event["event"] == "node_exited":
            down.add(event["of"])
        elif event["event"] == "fault_undone":
            down.difference_update(event["targets"])
    return down


def test_killed_node_is_restarted_at_the_end(site: Page, home: Path, run: str) -> None:
    assert run
    begin_and_learn(site)
    site.command(kill="n2")
    site.command(pause="n3")
    site.command(isolate="n1")
    _, folder = ended(site, home)
    assert expectation(folder) == (True, "4 commands")
    events = events_of(folder)
    undone = [event["fault"] for event in events if event["event"] == "fault_undone"]
    assert sorted(undone) == ["isolate", "kill", "pause"]
    starts = [
        event for event in events if event["event"] == "node_started" and event["node"] == "n2"
    ]
    assert [event["incarnation"] for event in starts][-1] == 2
    assert still_down(events) == set()
    assert check_and_replay_path(folder).verdict == OK
    scenario = read_scenario(folder / "scenario.yaml")
    steps: list[Any] = [step.action for step in scenario.steps]
    assert (steps[-1].verb, steps[-1].nodes) == ("start", ("n2",))


def test_node_with_a_corrupt_disk_stays_down_and_is_reported(
    site: Page, home: Path, run: str
) -> None:
    """The node would refuse to start, so the result must not claim that every fault was undone."""
    assert run
    begin_and_learn(site)
    site.command(kill="n2")
    site.command(disk_fault={"node": "n2", "fault": "corrupt"})
    site.command(kill="n3")
    sentence, folder = ended(site, home)
    assert sentence.endswith("n2 stays down: its disk was damaged.")
    assert expectation(folder) == (False, "n2 stays down: its disk was damaged")
    # What could be undone was.
    assert still_down(events_of(folder)) == {"n2"}


def test_a_start_that_was_refused_is_not_tried_again(site: Page, home: Path, run: str) -> None:
    assert run
    begin_and_learn(site)
    site.command(kill="n3")
    site.command(disk_fault={"node": "n3", "fault": "lose"})
    assert site.post("live/commands", {"start": "n3"})[0] == 500
    _, folder = ended(site, home)
    assert expectation(folder) == (False, "n3 stays down: its disk was emptied")
    assert still_down(events_of(folder)) == {"n3"}


def test_armed_disk_fault_is_reported_as_not_undone(site: Page, home: Path, run: str) -> None:
    assert run
    begin_and_learn(site)
    site.command(disk_fault={"node": "n3", "fault": "fail_sync"})
    _, folder = ended(site, home)
    assert expectation(folder) == (False, "n3 is running, but its next sync still fails")


def test_node_restarts_after_a_failed_sync(site: Page, home: Path, run: str) -> None:
    assert run
    begin_and_learn(site)
    site.command(disk_fault={"node": "n3", "fault": "fail_sync"})
    with Listener(site) as listener:
        site.command(propose={"at": "n1", "value": "fig", "instance": "new"})
        listener.until("node_exited", of="n3")
    _, folder = ended(site, home)
    assert expectation(folder)[0] is True
    assert still_down(events_of(folder)) == set()
    assert check_and_replay_path(folder).verdict == OK
