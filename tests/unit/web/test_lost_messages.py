"""The lanes and the ring agree on which messages are in flight and which are lost."""

from typing import Any

import pytest

from paxos.events import Event, event_id_of
from tests.support.core.log_builder import ORCHESTRATOR, LogBuilder, build
from tests.support.web.drawing import (
    SCRIPT,
    Drawing,
    Item,
    drawn,
    is_cross,
    is_head,
    middle,
)
from tests.support.web.nodejs import ask_node
from tests.support.web.reducer import folded


def flying(events: list[Event]) -> list[Any]:
    """After each line: the messages on the ring, and how many are lost."""
    moments: list[Any] = ask_node(SCRIPT, {"ask": "flying", "lines": events})
    return moments


def of(drawing: Drawing, to: str) -> list[Item]:
    """Return the items that were drawn for the first Prepare to a node."""
    return drawing.about(next(flight for flight in drawing.flights if flight["to"] == to))


def crosses(items: list[Item]) -> list[Item]:
    return [item for item in items if is_cross(item)]


TO_THE_DEAD = """
    client n1 apple
    n2 killed
    n1 prepare 1.n1 to n2 n3
    n3 gets prepare 1.n1
    n3 disk 1.n1
    n3 promise 1.n1
"""


class TestToADeadNode:
    def test_message_is_lost_at_once_although_no_event_says_so(self) -> None:
        """Otherwise it would stay in flight on the ring for ever."""
        events = build(TO_THE_DEAD)
        sent = [index for index, event in enumerate(events) if event["event"] == "prepare_sent"]
        moments = flying(events)
        assert moments[sent[0]] == {"flying": [], "lost": 1}
        assert moments[sent[1]] == {"flying": ["prepare to n3"], "lost": 1}
        assert moments[-1] == {"flying": ["promise to n1"], "lost": 1}
        alive = flying(build(TO_THE_DEAD.replace("n2 killed", "")))
        assert {moment["lost"] for moment in alive} == {0}
        assert alive[-1]["flying"] == ["prepare to n2", "promise to n1"]

    def test_cross_is_drawn_at_the_lane_of_the_dead_node(self) -> None:
        drawing = drawn(build(TO_THE_DEAD))
        _, _, cross = of(drawing, "n2")
        n1_y, n2_y = drawing.lanes["n1"], drawing.lanes["n2"]
        assert is_cross(cross)
        assert n2_y - (n2_y - n1_y) * 0.05 < middle(cross)[1] <= n2_y

    def test_message_that_arrives_after_all_is_not_counted_as_lost(self) -> None:
        """It is sent to a node that is starting, so it first seems lost."""
        events = build(f"{TO_THE_DEAD}\nn1 prepare 1.n1 to n2\nn2 back\nn2 gets prepare 1.n1")
        assert folded(events)["lost_count"] == 2
        assert flying(events)[-1]["lost"] == 1

    def test_message_that_arrives_twice_was_not_lost(self) -> None:
        twice = "client n1 apple\nn1 prepare 1.n1 to n2\nn2 gets prepare 1.n1\nn2 gets prepare 1.n1"
        assert flying(build(twice))[-1] == {"flying": [], "lost": 0}

    def test_held_message_is_not_lost_yet(self) -> None:
        """It is lost only if it is released while its receiver is down."""
        builder = LogBuilder()
        for sentence in ("client n1 apple", "n2 killed", "n1 prepare 1.n1 to n2"):
            builder.say(*sentence.split())
        message = event_id_of(builder.events[-1])
        about = {"message": message, "kind": "prepare", "instance": 1, "source": "n1", "to": "n2"}
        builder.write("n1", "message_held", rule="r", **about)
        held = len(builder.events) - 1
        builder.write("n1", "message_released", rule="r", **about)
        moments = flying(builder.events)
        assert moments[held] == {"flying": ["prepare to n2"], "lost": 0}
        assert moments[held + 1] == {"flying": [], "lost": 1}
        # The same, but for its addressee: it is up again when the message leaves.
        builder.events.pop()
        builder.say("n2", "back")
        builder.write("n1", "message_released", rule="r", **about)
        assert flying(builder.events)[-1] == {"flying": ["prepare to n2"], "lost": 0}


def lost_late() -> tuple[list[Event], int]:
    """n1 asks n2 and n3; much later the call to n3 fails: the lines, and where it does."""
    script = "client n1 apple\nn1 prepare 1.n1 to n3 n2\nn2 gets prepare 1.n1\nn2 disk 1.n1"
    builder = LogBuilder()
    for sentence in [*script.splitlines(), "n2 promise 1.n1", "n1 gets promise 1.n1 from n2"]:
        builder.say(*sentence.split())
    message = next(event for event in builder.events if event["event"] == "prepare_sent")
    about = {"to": "n3", "instance": 1, "message": event_id_of(message), "kind": "prepare"}
    builder.write("n1", "call_failed", status="UNAVAILABLE", **about)
    return builder.events, len(builder.events) - 1


class TestLostLater:
    def test_no_cross_is_drawn_before_the_message_is_lost(self) -> None:
        events, lost_at = lost_late()
        before = of(drawn(events, cursor=lost_at - 1), "n3")
        assert crosses(before) == []
        assert any(is_head(item) for item in before)
        assert "prepare to n3" in flying(events)[lost_at - 1]["flying"]
        after = of(drawn(events, cursor=lost_at), "n3")
        assert len(crosses(after)) == 2
        assert not any(is_head(item) for item in after)
        assert flying(events)[lost_at]["flying"] == []

    def test_cross_is_faint_when_future_events_are_shown(self) -> None:
        events, lost_at = lost_late()
        items = of(drawn(events, cursor=lost_at - 1, future=True), "n3")
        assert {item["alpha"] < 0.5 for item in crosses(items)} == {True}
        assert any(is_head(item) and item["alpha"] == 1 for item in items)


class TestUnderWay:
    SCRIPT = "client n1 apple\nn1 prepare 1.n1 to n2 n3\nn2 gets prepare 1.n1\nn2 disk 1.n1"

    def test_message_that_never_arrives_is_not_drawn_beyond_the_cursor(self) -> None:
        """It is cut off at the cursor like any other. At the end of the log, all of it is drawn."""
        events = build(self.SCRIPT)

        def seen(drawing: Drawing) -> float:
            """How far to the right the message to n3 is seen."""
            edge: float = min(item["clip"][0] + item["clip"][2] for item in of(drawing, "n3"))
            return edge

        drawing = drawn(events)
        (way,) = [flight["way"]["points"] for flight in drawing.flights if flight["to"] == "n3"]
        assert way[-1][0] < seen(drawing)
        # Also where it is the last that is told, and its way goes on beyond the cursor.
        short = drawn(build("client n1 apple\nn1 prepare 1.n1 to n2 n3"))
        (way,) = [flight["way"]["points"] for flight in short.flights if flight["to"] == "n3"]
        assert short.x[-1] + 9 < way[-1][0] < seen(short)
        sent = drawing.at("prepare_sent", "n1", 2)
        assert drawing.x[sent] < seen(drawn(events, cursor=sent)) < drawing.x[sent] + 9


def bridged() -> list[Event]:
    """n1 and n2 cannot reach n4 and n5, and n3 reaches all; n1 asks n4 and n5."""
    builder = LogBuilder()
    builder.say("nodes", "5")
    pairs = [["n1", "n4"], ["n1", "n5"], ["n2", "n4"], ["n2", "n5"]]
    builder.write(
        ORCHESTRATOR,
        "fault_applied",
        fault="partition",
        targets=["n1", "n2", "n3", "n4", "n5"],
        detail={"pairs": pairs},
        mechanism="gate",
        evidence="seen",
        elapsed_ms=1,
    )
    for sentence in ("client n1 apple", "n1 prepare 1.n1 to n4 n5"):
        builder.say(*sentence.split())
    return builder.events


@pytest.mark.parametrize("kind", ["prepare", "promise"])
def test_no_cross_is_drawn_on_the_lane_of_a_third_node(kind: str) -> None:
    """A cross there would suggest an event at that node."""
    if kind == "prepare":
        drawing = drawn(bridged())
        assert {flight["fate"] for flight in drawing.flights} == {"walled"}
    else:
        replies = "nodes 5\nclient n1 apple\nn1 prepare 1.n1 to n4 n5\nn4 gets prepare 1.n1\nn4 promise 1.n1\nn5 gets prepare 1.n1\nn5 promise 1.n1"
        drawing = drawn(build(replies))
    ends = [
        (flight["to"], flight["source"], flight["way"]["points"][-1][1])
        for flight in drawing.flights
        if flight["fate"] != "received" and flight["kind"] == kind
    ]
    assert len(ends) == 2
    for to, source, y in ends:
        assert all(
            abs(y - lane) > 12 for node, lane in drawing.lanes.items() if node not in {to, source}
        ), (source, to, y)


REFUSED = """
    client n1 apple
    phase1 1.n3 by n1 n3
    n1 prepare 1.n1 to n2 n3
    n3 gets prepare 1.n1
    n3 nack 1.n1 for 1.n3
    n2 gets prepare 1.n1
    n2 disk 1.n1
    n1 gets nack 1.n1 from n3
"""


def test_payload_is_labelled_only_once_the_message_reaches_the_label() -> None:
    """A label beyond the cursor would reveal where the message will arrive."""
    events = build(REFUSED)
    drawing = drawn(events)
    assert "Nack 1.n3" in drawing.texts()
    sent = drawing.at("nack_sent", "n3")
    assert "Nack 1.n3" not in drawn(events, cursor=sent).texts()
    (label,) = drawn(events, cursor=sent, future=True).of("text", "nack")
    assert label["alpha"] < 0.5
    assert drawn(events).of("text", "nack")[0]["alpha"] == 1
