"""The space-time view draws each symbol of its legend exactly when the log has its cause."""

from typing import Final

import pytest

from paxos.events import Event, event_id_of
from tests.support.core.log_builder import ORCHESTRATOR, LogBuilder, build
from tests.support.web.drawing import (
    Drawing,
    Item,
    drawn,
    is_cross,
    is_head,
    middle,
    place_of,
)
from tests.support.web.reducer import folded
from tests.support.web.server import recorded, scripted
from tests.support.web.tools import verdict_json

APPLE: Final = "apple"

# What page.md says of each kind: its ink or value, width, dash, and whether the head is filled.
ARROWS: Final = {
    "prepare": ("prepare", "thin", False, True),
    "promise": ("prepare", "thin", True, False),
    "accept": (APPLE, "thick", False, True),
    "accepted": (APPLE, "thick", True, False),
    "nack": ("nack", "thin", True, False),
    "learn": (APPLE, "thin", True, True),
}
ALL_KINDS: Final = """
    client n1 apple
    phase1 1.n1 by n1 n2
    phase2 1.n1 apple by n1 n2
    n1 learns 1.n1 apple by n1 n2
    n1 learn 1.n1 apple by n1 n2 to n3
    n3 gets learn 1.n1 from n1
    n3 learns 1.n1 apple by n1 n2
    n3 prepare 1.n3 to n2
    n2 gets prepare 1.n3
    n2 disk 1.n3 with 1.n1 apple
    n2 promise 1.n3 with 1.n1 apple
    n3 gets promise 1.n3 from n2
    n1 prepare 1.n1 to n2
    n2 gets prepare 1.n1
    n2 nack 1.n1 for 1.n3
    n1 gets nack 1.n1 from n2
"""
"""One message of each kind at least, a Promise with a report and some without."""


class TestMessages:
    @pytest.mark.parametrize("kind", ARROWS)
    def test_each_kind_has_its_colour_weight_dash_and_head(self, kind: str) -> None:
        colour, weight, dashed, filled = ARROWS[kind]
        drawing = drawn(build(ALL_KINDS))
        colour = drawing.line_colours.get(colour, colour)
        to = {"promise": "n1", "accepted": "n1", "nack": "n1", "learn": "n3"}.get(kind, "n2")
        event, *head = drawing.about(drawing.flight(kind, to, "received"))
        assert (event["how"], event["colour"]) == ("stroke", colour)
        assert (event["width"] >= 3) == (weight == "thick")
        assert (event["dash"] != []) == dashed
        assert all(is_head(item) for item in head)
        # A hollow head shows what is behind it within an edge of its colour.
        assert [(item["how"], item["colour"]) for item in head] == (
            [("fill", colour)] if filled else [("fill", "card"), ("stroke", colour)]
        )

    def test_nack_is_dotted_and_labelled_with_the_higher_ballot(self) -> None:
        events = build(ALL_KINDS)
        drawing = drawn(events)
        (nack,) = [flight for flight in drawing.flights if flight["kind"] == "nack"]
        dots, gaps = drawing.about(nack)[0]["dash"]
        assert dots < 2 < gaps
        (label,) = drawing.of("text", "nack")
        assert label["text"] == "Nack 1.n3"
        (x0, y0), (x1, y1) = nack["way"]["points"]
        assert x0 <= label["x"] <= x1
        assert min(y0, y1) < label["y"] < max(y0, y1)
        before = drawing.at("nack_sent", "n2") - 1
        assert drawn(events, cursor=before).of("text", "nack") == []
        assert drawn(events, scale=6).of("text", "nack") == []

    def test_promise_with_a_report_has_the_largest_value_marker(self) -> None:
        events = build(ALL_KINDS)
        drawing = drawn(events)
        colour = drawing.colours[APPLE]

        def squares(drawing: Drawing) -> list[Item]:
            return [
                item
                for item in drawing.of("fill", colour)
                if [part[0] for part in item["path"]] == ["R"]
            ]

        def between(item: Item) -> bool:
            _, _, y, _, high = item["path"][0]
            return all(abs(y + high / 2 - lane) > 15 for lane in drawing.lanes.values())

        reported = [
            item for item in squares(drawing) if between(item) and item["path"][0][2] > drawing.top
        ]
        (square,) = reported
        x, y, wide, high = square["path"][0][1:]
        (flight,) = [f for f in drawing.flights if f["kind"] == "promise" and f["accepted"]]
        (x0, _), (x1, _) = flight["way"]["points"]
        assert x0 < x + wide / 2 < x1
        assert all(wide > item["path"][0][3] for item in squares(drawing) if item is not square)
        letters = [item for item in drawing.items if item["how"] == "text" and item["text"] == "a"]
        assert any(x < item["x"] < x + wide and y < item["y"] < y + high for item in letters)
        bare = drawn(events, cursor=drawing.at("promise_sent", "n2", 2) - 1)
        assert [s for s in squares(bare) if between(s) and s["path"][0][2] > bare.top] == []


def gated(event_type: str, kind: str) -> list[Event]:
    """A log in which a gate stops the first message of a kind from n1 to n3, or n3's reply."""
    builder = LogBuilder()
    for sentence in ("client n1 apple", "n1 prepare 1.n1 to n2 n3"):
        builder.say(*sentence.split())
    source, to = "n1", "n3"
    if kind == "promise":
        builder.say("n3", "gets", "prepare", "1.n1")
        builder.say("n3", "promise", "1.n1")
        source, to = "n3", "n1"
    message = next(
        event for event in builder.events if event["event"] == f"{kind}_sent" and event["to"] == to
    )
    about = {"message": event_id_of(message), "kind": kind, "instance": 1}
    gate = source if kind == "prepare" else to
    builder.write(gate, event_type, rule="r", source=source, to=to, **about)
    return builder.events


def parted(*, wall: bool) -> list[Event]:
    """Return a log in which n1 sends to n2 and n3, and a partition may cut n3 off."""
    builder = LogBuilder()
    builder.start()
    about = {"mechanism": "gate", "evidence": "seen", "elapsed_ms": 1}
    groups = {
        "fault": "partition",
        "targets": ["n1", "n2", "n3"],
        "detail": {"sides": [["n1", "n2"], ["n3"]]},
    }
    if wall:
        builder.write(ORCHESTRATOR, "fault_applied", **groups, **about)
    for sentence in ("client n1 apple", "n1 prepare 1.n1 to n2 n3", "n2 gets prepare 1.n1"):
        builder.say(*sentence.split())
    if wall:
        message = next(
            event
            for event in builder.events
            if event.get("to") == "n3" and event["event"] == "prepare_sent"
        )
        builder.write(
            "n1",
            "call_failed",
            to="n3",
            instance=1,
            message=event_id_of(message),
            kind="prepare",
            status="UNAVAILABLE",
        )
        builder.write(ORCHESTRATOR, "fault_undone", **groups, **about)
    builder.say("n2", "promise", "1.n1")
    return builder.events


class TestLost:
    @staticmethod
    def end(drawing: Drawing, kind: str, to: str) -> tuple[float, float]:
        """Return the end of a lost message, which has a cross and no arrowhead."""
        (flight,) = [
            f
            for f in drawing.flights
            if (f["kind"], f["to"]) == (kind, to) and f["fate"] not in {"received", "open"}
        ]
        event, halo, cross = drawing.about(flight)
        assert [is_cross(item) for item in (event, halo, cross)] == [False, True, True]
        assert cross["colour"] == "bad"
        assert middle(cross) == pytest.approx(tuple(event["path"][-1][1:]))
        return middle(cross)

    def test_a_message_that_arrives_has_no_cross(self) -> None:
        drawing = drawn(build("client n1 apple\nn1 prepare 1.n1 to n2 n3\nn2 gets prepare 1.n1"))
        for flight in drawing.flights:
            assert not any(is_cross(item) for item in drawing.about(flight))
        assert {f["fate"] for f in drawing.flights} == {"received", "open"}

    def test_a_request_that_a_gate_drops_ends_at_its_sender(self) -> None:
        drawing = drawn(gated("message_dropped", "prepare"))
        _, y = self.end(drawing, "prepare", "n3")
        n1_y, n3_y = drawing.lanes["n1"], drawing.lanes["n3"]
        assert n1_y < y < n1_y + (n3_y - n1_y) * 0.3
        drawing = drawn(gated("message_dropped", "promise"))
        _, y = self.end(drawing, "promise", "n1")
        assert n1_y < y < n1_y + (n3_y - n1_y) * 0.3

    def test_message_ends_at_the_partition(self) -> None:
        drawing = drawn(parted(wall=True))
        _, y = self.end(drawing, "prepare", "n3")
        assert y == pytest.approx((drawing.lanes["n2"] + drawing.lanes["n3"]) / 2)

    def test_a_message_ends_at_a_dead_lane(self) -> None:
        events = build("client n1 apple\nn2 killed\nn1 prepare 1.n1 to n2 n3\nn2 back")
        drawing = drawn(events)
        _, y = self.end(drawing, "prepare", "n2")
        n1_y, n2_y = drawing.lanes["n1"], drawing.lanes["n2"]
        assert n2_y - (n2_y - n1_y) * 0.05 < y <= n2_y


def lane_strokes(drawing: Drawing, node: str) -> list[tuple[list[float], float, float]]:
    """The parts of a node's lane: dash, from, to."""
    y = drawing.lanes[node]
    strokes = []
    for item in drawing.items:
        if item["how"] != "stroke" or item["colour"] not in {"lane", "line"} or item["about"]:
            continue
        match item["path"]:
            case [["M", x0, y0], ["L", x1, y1]] if y0 == y1 == y:
                strokes.append((item["dash"], x0, x1))
    return strokes


class TestLanes:
    def test_a_killed_nodes_lane_is_dotted_from_its_cross_to_its_restart(self) -> None:
        events = build(
            "client n1 apple\nn2 killed\nn1 prepare 1.n1 to n3\nn3 gets prepare 1.n1\nn2 back"
        )
        drawing = drawn(events)
        killed = next(i for i, event in enumerate(events) if event["event"] == "fault_applied")
        back = drawing.at("node_started", "n2", 2)
        dashes = {tuple(dash): (x0, x1) for dash, x0, x1 in lane_strokes(drawing, "n2")}
        (dotted,) = [dash for dash in dashes if dash and dash[0] < 2]
        assert dashes[dotted] == (drawing.x[killed], drawing.x[back])
        y = drawing.lanes["n2"]
        crosses = [item for item in drawing.of("stroke", "nack") if is_cross(item)]
        assert [middle(cross) for cross in crosses] == [pytest.approx((drawing.x[killed], y))]
        (turned,) = drawing.of("stroke", "accepted")
        assert turned["path"][0][:3] == ["A", drawing.x[back], y]
        for node in ("n1", "n3"):
            assert {
                tuple(dash) for dash, _, _ in lane_strokes(drawing, node) if dash != [2, 6]
            } == {()}

    def test_a_paused_nodes_lane_turns_to_dashes_and_messages_wait_on_it(self) -> None:
        events = paused()
        drawing = drawn(events)
        begin, end = (
            next(index for index, event in enumerate(events) if event["event"] == event_type)
            for event_type in ("fault_applied", "fault_undone")
        )
        (dashed,) = [part for part in lane_strokes(drawing, "n3") if part[0] and part[0][0] > 5]
        assert dashed[1:] == (drawing.x[begin], drawing.x[end])
        bars = drawing.of("box", "accept")
        assert len(bars) == 2
        assert all(abs(bar["box"][0] - drawing.x[begin]) < 8 for bar in bars)
        y = drawing.lanes["n3"]
        waits = drawing.flight("prepare", "n3", "received")["way"]["points"]
        # It reaches the lane, waits along it until the node goes on, and only then arrives.
        assert len(waits) == 4
        assert waits[1][1] == waits[2][1] == y - 8
        assert waits[2][0] == drawing.x[end]
        assert waits[3] == [drawing.x[drawing.at("prepare_received", "n3")], y]
        assert len(drawing.flight("prepare", "n2", "received")["way"]["points"]) == 2
        assert [s for s in lane_strokes(drawing, "n2") if s[0] and s[0] != [2, 6]] == []

    def test_a_lane_fills_only_when_its_node_learns(self) -> None:
        events = build(ALL_KINDS)
        drawing = drawn(events)
        colour = drawing.colours[APPLE]
        fills = {
            item["box"][1] + item["box"][3] / 2: item
            for item in drawing.of("box", colour)
            if item["alpha"] == 0.5
        }
        assert set(fills) == {drawing.lanes["n1"], drawing.lanes["n3"]}
        for node in ("n1", "n3"):
            learned = drawing.at("value_learned", node)
            assert fills[drawing.lanes[node]]["box"][0] == drawing.x[learned]
        before = drawn(events, cursor=drawing.at("value_learned", "n1") - 1)
        assert [item for item in before.of("box", colour) if item["alpha"] == 0.5] == []
        assert "chosen: apple at 1.n1" in before.texts()


def paused() -> list[Event]:
    """n3 is paused while n1 asks n2 and n3, and receives when it goes on."""
    builder = LogBuilder()
    builder.start()
    about = {"fault": "pause", "targets": ["n3"], "mechanism": "signal", "detail": {}}
    seen = {"evidence": "seen", "elapsed_ms": 1}
    builder.write(ORCHESTRATOR, "fault_applied", **about, **seen)
    for sentence in ("client n1 apple", "n1 prepare 1.n1 to n2 n3", "n2 gets prepare 1.n1"):
        builder.say(*sentence.split())
    builder.write(ORCHESTRATOR, "fault_undone", **about, **seen)
    builder.say("n3", "gets", "prepare", "1.n1")
    return builder.events


def changing(events: list[Event], request: str) -> int:
    """The first line at which a request changes what an acceptor remembers."""
    return next(
        index
        for index, event in enumerate(events)
        if event["event"] == f"{request}_received" and "acceptor" in event.get("after", {})
    )


class TestMemoryAndDisk:
    @pytest.mark.parametrize(("request_", "corners"), [("prepare", "MLLLZ"), ("accept", "R")])
    def test_a_sign_is_hollow_in_memory_and_filled_once_on_disk(
        self, request_: str, corners: str
    ) -> None:
        """◇ is a promise and □ an acceptance. Each is on disk before the reply is sent."""
        events = recorded("local-partition")
        received = changing(events, request_)
        node = events[received]["node"]
        saved = next(
            place
            for place in range(received, len(events))
            if events[place]["node"] == node and events[place]["event"] == "state_persisted"
        )
        replied = next(
            place
            for place in range(received, len(events))
            if events[place]["node"] == node
            and events[place]["event"] in {"promise_sent", "accepted_sent"}
        )
        assert received < saved < replied

        def signs(cursor: int, place: int) -> list[str]:
            # A circle marks the cursor itself; a letter stands in a filled square.
            drawing = drawn(events, cursor=cursor)
            assert drawing.x[received] < drawing.x[saved] < drawing.x[replied]
            return [
                item["colour"]
                for item in drawing.on_lane(place, near=7)
                if item["how"] == "fill" and "".join(part[0] for part in item["path"]) == corners
            ]

        assert signs(received, received) == ["card"]
        assert signs(received, saved) == []
        (filled,) = signs(saved, saved)
        assert filled == ("prepare" if request_ == "prepare" else drawn(events).colours[APPLE])


class TestTheCluster:
    def test_the_moment_of_choice_is_a_dashed_line(self) -> None:
        """A value is chosen when a quorum has it on disk. A minority's acceptance draws no line."""
        events = build(ALL_KINDS)
        (choice,) = folded(events)["instances"]["1"]["chosen"]
        drawing = drawn(events)

        def uprights(drawing: Drawing) -> list[float]:
            return [
                item["path"][0][1]
                for item in drawing.of("stroke", "ink")
                if item["dash"] and item["path"][0][1] == item["path"][1][1]
            ]

        assert uprights(drawing) == [drawing.x[place_of(events, choice["line"])]]
        few = build("client n1 apple\nphase1 1.n1 by n1 n2\nphase2 1.n1 apple by n1")
        assert folded(few)["instances"]["1"]["chosen"] == []
        assert uprights(drawn(few)) == []
        assert uprights(drawn(events, cursor=place_of(events, choice["line"]) - 1)) == []

    def test_partition_is_hatched_between_its_sides_while_it_lasts(self) -> None:
        events = parted(wall=True)
        drawing = drawn(events)
        begin, end = (
            next(index for index, event in enumerate(events) if event["event"] == event_type)
            for event_type in ("fault_applied", "fault_undone")
        )
        (hatching,) = drawing.of("stroke", "wall")
        left, top, wide, high = hatching["clip"]
        assert (left, left + wide) == (drawing.x[begin], pytest.approx(drawing.x[end]))
        assert top + high / 2 == (drawing.lanes["n2"] + drawing.lanes["n3"]) / 2
        strokes = list(zip(hatching["path"][::2], hatching["path"][1::2], strict=True))
        assert len(strokes) > 5
        assert all(start[1] < stop[1] and start[2] > stop[2] for start, stop in strokes)
        assert "partition: n1 n2 | n3" in drawing.texts()
        without = drawn(parted(wall=False))
        assert [item for item in without.items if item["colour"] == "wall"] == []

    def test_a_violation_is_a_red_band_with_its_name(self) -> None:
        events = scripted("R1-accepts-below-its-promise")
        verdict = verdict_json(events)
        ends = [
            max(place_of(events, name) for name in violation["lines"])
            for violation in verdict["violations"]
        ]
        drawing = drawn(events, verdict=verdict)
        bands = [item for item in drawing.of("stroke", "bad") if item["clip"]]
        assert sorted({band["clip"][0] + band["clip"][2] / 2 for band in bands}) == pytest.approx(
            sorted({drawing.x[place] for place in ends})
        )
        lanes = sorted(drawing.lanes.values())
        assert all(
            band["clip"][1] < lanes[0] and band["clip"][1] + band["clip"][3] > lanes[-1]
            for band in bands
        )
        assert "violation" in drawing.texts()
        assert drawn(events).of("stroke", "bad") == []
        assert drawn(events, verdict=verdict, cursor=min(ends) - 1).of("stroke", "bad") == []
