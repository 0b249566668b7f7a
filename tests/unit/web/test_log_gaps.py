"""A log that lacks lines is shown, and the page says at its top that it lacks them."""

from typing import Any

from tests.support.multi.stories import single_decree_stories
from tests.support.thorough import THOROUGH
from tests.support.web.nodejs import ask_node
from tests.support.web.sample_logs.log_gaps import Row, named, story, text, without


def notices(*logs: list[Row]) -> list[str | None]:
    messages: list[str | None] = ask_node("gaps.mjs", [text(log) for log in logs])
    return messages


def test_complete_log_gets_no_notice() -> None:
    names = [entry["name"] for entry in single_decree_stories()]
    if not THOROUGH:
        # A third of all lines; its nodes are killed and restarted as others are.
        names.remove("degrade")
    assert {"partition", "restart-all", "tour"} <= set(names)
    assert notices(*map(story, names)) == [None] * len(names)


def test_missing_events_are_counted_and_the_first_is_named() -> None:
    rows = story("partition")
    own = [named(row) for row in rows if row["node"] == "n3"]
    other = [named(row) for row in rows if row["node"] == "n5"]
    single, three, both, tail, whole = notices(
        without(rows, own[5]),
        without(rows, *own[5:8]),
        without(rows, own[5], other[-1]),
        without(rows, *own[-4:]),
        without(rows, *own),
    )
    assert single is not None
    assert single.startswith(f"One event is missing from this log: {own[5]}.")
    about = "are missing from this log"
    assert three is not None
    assert three.startswith(f"3 events of n3 {about}; the first is {own[5]}.")
    assert both is not None
    assert both.startswith(f"2 events of n3 and n5 {about}; the first is {own[5]}.")
    assert tail is not None
    assert tail.startswith(f"4 events of n3 {about}; the first is {own[-4]}.")
    assert whole is not None
    assert whole.startswith(f"{len(own)} events of n3 {about}; the first is {own[0]}.")


def test_orchestrator_events_are_numbered_from_one() -> None:
    """No event records where the orchestrator's part begins, because it is always complete."""
    rows = story("partition")
    own = [named(row) for row in rows if row["node"] == "orchestrator"]
    (notice,) = notices(without(rows, *own[:2]))
    assert notice is not None
    assert notice.startswith(
        f"2 events of orchestrator are missing from this log; the first is {own[0]}."
    )


def test_unfinished_log_lacks_only_skipped_sequence_numbers() -> None:
    """The end of a node's part is not recorded yet, so later events may still arrive."""
    rows = story("partition")[:120]
    own = [named(row) for row in rows if row["node"] == "n3"]
    tail, hole = notices(without(rows, own[-1]), without(rows, own[-2]))
    assert tail is None
    assert hole is not None
    assert own[-2] in hole


def test_duplicate_event_is_named_and_hides_no_gap() -> None:
    """In a plain count, one duplicate and one missing event would cancel out."""
    rows = story("partition")
    own = [named(row) for row in rows if row["node"] == "n3"]
    index = next(place for place, row in enumerate(rows) if named(row) == own[9])
    doubled = [*rows[: index + 1], *rows[index:]]
    once, both, two = notices(doubled, without(doubled, own[5]), [*doubled, rows[-2]])
    assert once == (f"One event appears twice in this log: {own[9]}. It is shown twice.")
    assert both is not None
    assert both.startswith(f"One event is missing from this log: {own[5]}.")
    assert both.endswith(once)
    assert two is not None
    assert two.startswith("2 events appear twice in this log; the first is ")


def test_malformed_log_closed_event_is_tolerated() -> None:
    rows = story("partition")
    close = next(index for index, row in enumerate(rows) if row["event"] == "log_closed")
    strange: list[Any] = [
        {"n1": 5},
        {"n1": [{}]},
        {"n1": [{"incarnation": 1, "first": 9, "last": "x"}]},
    ]
    for pieces in strange:
        changed = [*rows[:close], {**rows[close], "pieces": pieces}, *rows[close + 1 :]]
        assert notices(changed) == [None]
