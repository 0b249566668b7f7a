"""The labels of the space-time view fit the available space, and cover no symbol."""

import itertools

import pytest

from paxos.events import Event
from tests.support.core.log_builder import build
from tests.support.web.drawing import Drawing, drawn, place_of
from tests.support.web.reducer import folded

TWO_CHOSEN = """
    client n1 apple
    client n3 pear
    phase1 1.n1 by n1 n2
    phase2 1.n1 apple by n1 n2
    n3 prepare 1.n3 to n2 n3
    n3 accept 1.n3 pear to n2 n3
    n2 gets accept 1.n3 pear
    n2 disk 1.n3 with 1.n3 pear
    n2 accepted 1.n3 pear
    n3 gets accept 1.n3 pear
    n3 disk 1.n3 with 1.n3 pear
    n3 accepted 1.n3 pear
"""


def chosen(drawing: Drawing) -> list[str]:
    """Return the labels above the lanes."""
    return [
        item["text"]
        for item in drawing.items
        if item["how"] == "text" and item["y"] < 24 and len(item["text"]) > 1
    ]


class TestChosen:
    def test_two_values_get_full_labels_if_there_is_space(self) -> None:
        drawing = drawn(build(TWO_CHOSEN), scale=40, width=2400)
        assert chosen(drawing) == ["chosen: apple at 1.n1", "chosen: pear at 1.n3"]

    def test_first_label_moves_left_to_make_space_for_the_second(self) -> None:
        """On the right of its line, it would cover the second label."""
        events = build(TWO_CHOSEN)
        drawing = drawn(events, scale=10)
        first, second = (
            drawing.x[place_of(events, choice["line"])]
            for choice in folded(events)["instances"]["1"]["chosen"]
        )
        assert second - first < len("chosen: apple at 1.n1") * 6
        assert chosen(drawing) == ["chosen: apple at 1.n1", "chosen: pear at 1.n3"]
        apple, pear = (
            item["x"] for item in drawing.items if str(item.get("text")).startswith("chosen")
        )
        assert apple + len("chosen: apple at 1.n1") * 6 < first
        assert second < pear

    def test_label_at_the_edge_is_shortened_or_covers_the_next_line(self) -> None:
        events = build(TWO_CHOSEN)
        whole = drawn(events)
        choice = folded(events)["instances"]["1"]["chosen"][0]
        left = whole.slots[place_of(events, choice["line"])] - 1
        both = chosen(drawn(events, scale=10, left=left))
        assert both == ["apple", "chosen: pear at 1.n3"]
        assert chosen(drawn(events, scale=5, left=left))[0] == "chosen: apple at 1.n1"

    @pytest.mark.parametrize(
        ("room", "expected"),
        [(115, "chosen: pear"), (60, "pear"), (30, None)],
    )
    def test_label_is_shorter_when_there_is_less_space(
        self, room: int, expected: str | None
    ) -> None:
        """The value is dropped last. A label never overlaps another, and is never cut off."""
        events = build(TWO_CHOSEN)
        first, second = (
            place_of(events, choice["line"])
            for choice in folded(events)["instances"]["1"]["chosen"]
        )
        x = drawn(events, scale=10).x
        # The first one's words just end before the second one's line.
        scale = 1_600 / (x[second] - x[first])
        width = round(drawn(events, scale=scale).x[second]) + room
        drawing = drawn(events, scale=scale, width=width)
        assert chosen(drawing) == [
            "chosen: apple at 1.n1",
            *([] if expected is None else [expected]),
        ]
        placed = [item for item in drawing.items if item["how"] == "text" and item["y"] < 24]
        for label, other in itertools.pairwise(placed):
            assert label["x"] + len(label["text"]) * 6 <= other["x"] + 6
        assert all(item["x"] + len(item["text"]) * 6 <= width for item in placed)


ANSWERED = """
    client n1 apple
    n1 answers apple
"""


class TestRequests:
    @staticmethod
    def heights(events: list[Event]) -> tuple[float, float]:
        """Return the heights of a request's label and of its reply's symbol above the lane."""
        drawing = drawn(events)
        (request,) = [item for item in drawing.items if item.get("text") == "request: apple"]
        return drawing.lanes["n1"] - request["y"], 15

    def test_request_label_is_raised_above_an_immediate_reply(self) -> None:
        """It would otherwise cover the reply's triangle."""
        high, sign = self.heights(build(ANSWERED))
        assert high > sign
        high, sign = self.heights(build("client n1 apple"))
        assert high < sign
