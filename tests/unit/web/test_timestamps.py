"""Different times are displayed differently, however late a run begins."""

import itertools
import re
from typing import Any, Final

import pytest

from orchestrator.course.assets.stories import story_files
from paxos.events import Event, decode
from tests.support.web.drawing import drawn
from tests.support.web.nodejs import ask_node

EVENTS: Final = [decode(row) for row in story_files("partition")["events.jsonl"].splitlines()]
TIME: Final = re.compile(r"(\d+(?:\.\d+)?) (ms|s)")


def later(seconds: int) -> list[Event]:
    """The run, but nobody did anything for so long after its first line."""
    return [
        EVENTS[0],
        *({**event, "at_ns": event["at_ns"] + seconds * 10**9} for event in EVENTS[1:]),
    ]


def ms_of(text: str) -> float:
    """Parse a displayed time into milliseconds."""
    match = TIME.fullmatch(text)
    assert match is not None, text
    return float(match[1]) * (1000 if match[2] == "s" else 1)


@pytest.mark.parametrize("seconds", [0, 3, 31, 4_000])
def test_neighbouring_times_are_distinguished_in_the_list_and_the_report(seconds: int) -> None:
    events = later(seconds)
    answer: Any = ask_node("times.mjs", {"lines": events})
    since = [(event["at_ns"] - events[0]["at_ns"]) / 1e6 for event in events]
    assert len({*since}) > 50
    for (time_ms, text), (next_ms, next_text) in itertools.pairwise(
        zip(since, answer["events"], strict=True)
    ):
        assert (text == next_text) == (time_ms == next_ms), (time_ms, next_ms)
        assert ms_of(next_text) == pytest.approx(next_ms, abs=100 if seconds >= 10 else 1)
    assert set(answer["report"]) <= set(answer["events"])
    assert len(set(answer["report"])) > 20


def test_no_more_digits_than_are_needed() -> None:
    """If the next event is a second later, microseconds are useless."""
    spread = [{**event, "at_ns": index * 2 * 10**9} for index, event in enumerate(EVENTS)]
    answer = ask_node("times.mjs", {"lines": spread})["events"]
    assert answer[:7] == ["0.00 ms", "2000 ms", "4000 ms", "6000 ms", "8000 ms", "10.0 s", "12.0 s"]


@pytest.mark.parametrize("seconds", [0, 3, 31, 4_000])
def test_labels_of_one_axis_differ_where_times_differ(seconds: int) -> None:
    """Nine labels of “31.7 s” would suggest that no time passes."""
    events = later(seconds)
    drawing = drawn(events, axis="order", scale=17, left=12)
    labels = [text for text in drawing.texts() if TIME.fullmatch(text)]
    assert len(labels) > 5
    assert len(set(labels)) == len(labels)
