"""Stories and stored runs show each effect after its cause."""

import io
import itertools
import zipfile
from collections import Counter

import pytest
from rich.console import Console

from orchestrator.console.narrator import Narrator
from orchestrator.course.assets.stories import list_stories, story_files
from paxos.checker import merge
from paxos.events import decode, event_id_of, narrate
from tests.support.paths import ROOT
from tests.support.web.nodejs import ask_node

RELEASED = ROOT / "tests/released"
# These releases stored simulated runs, and runs of processes and of containers.
STORED_RUNS = sorted(
    [*RELEASED.glob("0.3.0/multi/runs/*.zip"), *RELEASED.glob("0.9.0/**/runs/*.zip")]
)


def opened(log):
    """Return a log's events in the web UI's order, and what the ring shows at each."""
    page = ask_node("pictures.mjs", {"events.jsonl": log.decode()})
    by_id = {event_id_of(event): event for event in map(decode, log.splitlines())}
    return [by_id[name] for name in page["order"]], page


def assert_causes_first(events):
    to_come = set(map(event_id_of, events))
    starts, received, answered = {}, {}, set()
    for event in events:
        assert not {event.get("cause"), event.get("message")} & to_come, event
        to_come.discard(event_id_of(event))
        match event["event"]:
            case "command_invoked":
                starts[event["operation"]] = event_id_of(event)
            case "commands_received":
                for op in event["commands"]:
                    assert op.get("cause") not in to_come, event
                    received[op.get("cause")] = event["node"], op["session"], op["number"]
            case "commands_answered":
                names = {(event["node"], r["session"], r["number"]) for r in event["results"]}
                answered |= {start for start, name in received.items() if name in names}
            case "command_completed" if event["outcome"] == "ok":
                assert starts[event["operation"]] in answered, event


def assert_shown_in_causal_order(log):
    lines, page = opened(log)
    assert_causes_first(lines)
    # The terminal merges every log that it reads.
    assert_causes_first(merge(lines))
    reply_counts = Counter()
    for index, event in enumerate(lines):
        if event["event"] == "propose_answered" and event["outcome"] == "chosen":
            reply_counts[event["instance"]] += 1
        elif event["event"] == "propose_completed" and event["outcome"] == "ok":
            assert page["replyCounts"][index] <= reply_counts[event["instance"]], event


@pytest.mark.parametrize("name", [story["name"] for story in list_stories()])
def test_story_shows_nothing_before_its_cause(name):
    assert_shown_in_causal_order(story_files(name)["events.jsonl"])


@pytest.mark.parametrize("path", STORED_RUNS, ids=lambda path: str(path.relative_to(RELEASED)))
def test_stored_run_shows_nothing_before_its_cause(path):
    with zipfile.ZipFile(path) as archive:
        assert_shown_in_causal_order(archive.read("events.jsonl"))


def test_stored_replies_move_only_among_events_with_the_same_timestamp():
    """A recipe places a move by an event count, and then finishes that timestamp."""
    with zipfile.ZipFile(RELEASED / "0.9.0/multi/runs/faults-sim.zip") as archive:
        log = archive.read("events.jsonl")
    stored = list(map(decode, log.splitlines()))
    events, _ = opened(log)
    assert events == merge(stored) != stored
    assert [event["at_ns"] for event in events] == [event["at_ns"] for event in stored]


@pytest.mark.parametrize(("name", "kind"), [("basic", "propose"), ("multi-log", "command")])
def test_narrator_prints_the_reply_first_even_if_the_request_was_printed_long_ago(name, kind):
    events = list(map(decode, story_files(name)["events.jsonl"].splitlines()))
    answer = next(event for event in events if event["event"].endswith("_answered"))
    end = next(event for event in events if event["event"] == f"{kind}_completed")
    output = io.StringIO()
    narrator = Narrator(Console(file=output, width=300), detail=2)
    narrator.begin([1], 0)
    for _, part in itertools.groupby(events, lambda event: event["at_ns"] < end["at_ns"]):
        narrator.put(list(part))
        narrator.flush()
    assert output.getvalue().index(narrate(answer)) < output.getvalue().index(narrate(end))


def test_stage_does_not_return_to_a_decided_instance_for_its_late_messages():
    _, page = opened(story_files("power-loss")["events.jsonl"])
    assert [instance for instance, _ in itertools.groupby(page["instances"])] == [1, 2, 3]
