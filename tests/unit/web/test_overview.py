"""The space-time view from far out, and the strip above it: ballots, fans, density, turning points."""

import math
from itertools import combinations
from typing import Any, Final

import pytest

from tests.support.core.log_builder import build
from tests.support.web.drawing import (
    SCRIPT,
    Drawing,
    Item,
    drawn,
    is_cross,
    long_run,
    middle,
    place_of,
)
from tests.support.web.nodejs import ask_node
from tests.support.web.reducer import folded
from tests.support.web.server import recorded

DUEL: Final = """
    client n1 apple
    client n3 pear
    phase1 1.n1 by n1 n2
    phase1 2.n3 by n2 n3
    n1 accept 1.n1 apple to n1 n2 n3
    n2 gets accept 1.n1 apple
    n2 nack 1.n1 for 2.n3
    n1 gets nack 1.n1 from n2
    n3 gets accept 1.n1 apple
    n3 nack 1.n1 for 2.n3
    n1 gets nack 1.n1 from n3
    phase1 3.n1 by n1 n2
    phase2 3.n1 apple by n1 n2
"""
"""Three ballots: one refused in phase 2, one that never gets so far, one with a choice."""


class TestZoomedOut:
    def test_ballots_are_bars_where_arrows_would_stand_upright(self) -> None:
        """Phase 1 is thin and phase 2 hollow. A bar is filled if chosen, and crossed if rejected."""
        events = build(DUEL)
        near, far = drawn(events), drawn(events, scale=3.5)
        assert all(near.about(flight) for flight in near.flights)
        assert not any(far.about(flight) for flight in far.flights)
        ballots = folded(events)["instances"]["1"]["ballots"]
        assert set(ballots) == {"1.n1", "2.n3", "3.n1"}
        bars = {item["box"][0]: item["box"] for item in far.of("box", "prepare")}
        begins = {
            far.x[far.at("prepare_sent", node, count)]
            for node, count in (("n1", 1), ("n3", 1), ("n1", 4))
        }
        assert set(bars) == begins
        assert {box[3] for box in bars.values()} == {5}
        (chosen,) = far.of("box", far.colours["apple"])
        (choice,) = folded(events)["instances"]["1"]["chosen"]
        assert chosen["box"][0] < far.x[place_of(events, choice["line"])]
        assert chosen["box"][3] == 12
        # One is open for a while; the other ends where its quorum is complete, too soon to be hollow.
        assert len(far.of("frame", "accept")) == 1
        (short,) = far.of("box", "accept")
        assert short["box"][3] < chosen["box"][3]
        (refused,) = [item for item in far.of("stroke", "nack") if is_cross(item)]
        assert middle(refused) == pytest.approx(
            (far.x[far.at("nack_sent", "n3")], far.lanes["n1"]), abs=1
        )
        assert {"1.n1", "2.n3"} <= set(far.texts())

    def test_arrows_of_a_broadcast_become_a_fan(self) -> None:
        """This happens only if they are close together, and there are more than two."""
        wide = build("nodes 5\nclient n3 apple\nphase1 1.n3 by n1 n2 n3 n4 n5")
        few = build(
            "nodes 5\nclient n3 apple\nn3 prepare 1.n3 to n1 n2\nn1 gets prepare 1.n3\nn2 gets prepare 1.n3"
        )

        def wedges(drawing: Drawing) -> list[Item]:
            return [item for item in drawing.of("fill", "prepare") if item["alpha"] < 0.2]

        drawing = drawn(wide, scale=10)
        head = [drawing.x[drawing.at("prepare_sent", "n3")], drawing.lanes["n3"]]
        fan = wedges(drawing)
        # One wedge above the sender's lane, one below.
        assert [wedge["path"][0][1:] for wedge in fan] == [head, head]
        assert wedges(drawn(wide, scale=17)) == []
        assert wedges(drawn(few, scale=10)) == []
        near = drawn(wide, scale=17)
        for flight, other in zip(drawing.flights, near.flights, strict=True):
            thin, full = drawing.about(flight)[0]["width"], near.about(other)[0]["width"]
            assert (thin < full) == (flight["kind"] == "prepare")

    def test_density_shows_the_amount_and_kind_of_messages_at_each_place(self) -> None:
        events = long_run(16_000)
        drawing = drawn(events, scale=0.1, flights=False)
        groups = {
            "prepare": 0,
            "promise": 0,
            "accept": 1,
            "accepted": 1,
            "learn": 2,
            "learned": 2,
            "nack": 3,
        }
        colours = ["prepare", "accepted", "learn", "nack"]
        wanted = set()
        for index, event in enumerate(events):
            kind = event["event"].removesuffix("_sent").removesuffix("_received")
            if kind in groups and kind != event["event"] and drawing.shown[index]:
                bar = math.floor((drawing.slots[index] * 0.1 + 14) / 3)
                wanted.add((bar, drawing.lanes[event["node"]], colours[groups[kind]]))
        assert len({colour for _, _, colour in wanted}) == 4
        lanes = set(drawing.lanes.values())
        painted: set[tuple[int, float, str]] = set()
        widths: dict[str, set[float]] = {colour: set() for colour in colours}
        for colour in colours:
            for item in drawing.of("box", colour):
                x, y, wide, high = item["box"]
                _, lane = min((abs(y + high / 2 - lane), lane) for lane in lanes)
                painted.add((round((x - drawing.gutter) / 3), lane, colour))
                widths[colour].add(wide)
        assert painted == {
            mark for mark in wanted if 0 <= mark[0] < (1400 - drawing.gutter) / 3 + 1
        }
        assert {colour: widths[colour] for colour in colours[:3]} == {
            "prepare": {1},
            "accepted": {3},
            "learn": {1.8},
        }
        # However many, refusals are dots one above the other.
        assert all(max(dot["box"][2:]) < 1.5 for dot in drawing.of("box", "nack"))
        # Not an arrow is left.
        assert [shape for shape in drawing.items if shape["about"]] == []


class TestStrip:
    def test_each_turning_point_has_its_sign_at_its_place(self) -> None:
        events = recorded("local-crash-after-promise")
        state = folded(events)
        wanted = [(place_of(events, p["line"]), p["kind"]) for p in state["turning_points"]]
        assert {"propose", "quorum", "chosen", "kill", "restart"} <= {kind for _, kind in wanted}
        signs = ask_node(SCRIPT, {"ask": "signs"})
        for cursor in (len(events) - 1, wanted[len(wanted) // 2][0]):
            strip = ask_node(
                SCRIPT, {"ask": "strip", "lines": events, "change": {"cursor": cursor}}
            )
            drawn = {(round(strip["x"][i], 3), kind) for i, kind in wanted if i <= cursor}
            assert pictured(strip["items"], signs) == drawn

    def test_no_two_kinds_share_a_shape(self) -> None:
        """The kinds must be distinguishable without colour."""
        signs = ask_node(SCRIPT, {"ask": "keyMomentSigns"})
        assert set(signs) == set(ask_node(SCRIPT, {"ask": "kinds"}))
        for kind, other in combinations(signs, 2):
            assert signs[kind]["parts"] != signs[other]["parts"], (kind, other)
        outlines = [str([part["points"] for part in sign["parts"]]) for sign in signs.values()]
        # Filled or not is all that tells no two of them apart but by size.
        assert len(set(outlines)) == len(outlines)


def pictured(items: list[Item], signs: Any) -> set[tuple[float, str]]:
    """Return the symbols on the strip and their positions, identified by shape."""
    paths = [item for item in items if item["how"] in {"fill", "stroke"} and item["path"]]
    symbols = set()
    for kind, sign in signs.items():
        parts = sign["parts"]
        for first in range(len(paths) - len(parts) + 1):
            x = paths[first]["path"][0][1] - parts[0]["points"][0][0]
            if all(
                same(drawn_part, part, x, 6)
                for drawn_part, part in zip(paths[first : first + len(parts)], parts, strict=True)
            ):
                symbols.add((round(x, 3), kind))
    return symbols


def same(item: Item, part: Any, x: float, y: float) -> bool:
    """Whether what was drawn is this part of a sign, at a place."""
    corners = [step[1:] for step in item["path"] if step[0] in "ML"]
    return (
        item["how"] == ("fill" if part["filled"] else "stroke")
        and (["Z"] in item["path"]) == part["closed"]
        and len(corners) == len(part["points"])
        and all(
            abs(px - x - dx) < 0.01 and abs(py - y - dy) < 0.01
            for (px, py), (dx, dy) in zip(corners, part["points"], strict=True)
        )
    )
