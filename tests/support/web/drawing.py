"""The web UI's drawing of a log, recorded on a fake canvas in Node.js, with names for colours."""

from dataclasses import dataclass
from typing import Any, Final

from paxos.events import Event, event_id_of
from paxos.simulator import World
from tests.support.web.nodejs import ask_node

Item = dict[str, Any]
SCRIPT: Final = "drawing.mjs"


@dataclass(frozen=True)
class Drawing:
    """The drawing of a log, with the positions of its events, lanes and messages in pixels."""

    lines: list[Event]
    items: list[Item]
    lanes: dict[str, float]
    top: float
    gap: float
    gutter: float
    x: list[float]
    slots: list[float]
    shown: list[int]
    flights: list[Any]
    colours: dict[str, str]
    line_colours: dict[str, str]

    def of(self, how: str, colour: str, **more: Any) -> list[Item]:
        """The fills, strokes, boxes, frames or texts of a colour."""
        wanted = {"how": how, "colour": colour, **more}
        return [item for item in self.items if wanted.items() <= item.items()]

    def texts(self) -> list[str]:
        return [item["text"] for item in self.items if item["how"] == "text"]

    def about(self, flight: Any) -> list[Item]:
        """Return the items that were drawn for one message."""
        return [item for item in self.items if item["about"] == flight["id"]]

    def flight(self, kind: str, to: str, fate: str) -> Any:
        """The first message of a kind with this fate."""
        return next(f for f in self.flights if (f["kind"], f["to"], f["fate"]) == (kind, to, fate))

    def at(self, event_type: str, node: str, count: int = 1) -> int:
        """The place of a node's count-th line of an event."""
        return [
            index
            for index, event in enumerate(self.lines)
            if (event["event"], event["node"]) == (event_type, node)
        ][count - 1]

    def on_lane(self, at: int, *, near: float = 12) -> list[Item]:
        """Return the shapes on an event's lane, at the event's position."""
        x, y = self.x[at], self.lanes[self.lines[at]["node"]]
        return [
            item
            for item in self.items
            if item["how"] in {"fill", "stroke"}
            and item["about"] is None
            and item["path"]
            and all(
                abs(px - x) <= near and abs(py - y) <= near
                for _, px, py, *_ in (part for part in item["path"] if len(part) > 2)
            )
        ]


def drawn(
    events: list[Event], *, verdict: Any = None, flights: bool = True, **change: Any
) -> Drawing:
    """Draw a log. The cursor is at the end by default."""
    about = {"ask": "view", "lines": events, "verdict": verdict, "flights": flights}
    view = ask_node(SCRIPT, {**about, "change": change})
    return Drawing(lines=events, **view)


def place_of(events: list[Event], name: str) -> int:
    return next(index for index, event in enumerate(events) if event_id_of(event) == name)


def is_cross(item: Item) -> bool:
    return item["how"] == "stroke" and [part[0] for part in item["path"]] == ["M", "L", "M", "L"]


def is_head(item: Item) -> bool:
    """Whether something is the head of an arrow: a closed triangle."""
    return [part[0] for part in item["path"]] == ["M", "L", "L", "Z"]


def middle(item: Item) -> tuple[float, float]:
    points = [part for part in item["path"] if part[0] in "ML"]
    return (
        sum(part[1] for part in points) / len(points),
        sum(part[2] for part in points) / len(points),
    )


def long_run(count: int) -> list[Event]:
    """Return at least this many simulated events, with two proposers in each instance."""
    world = World(1)
    instance = 0
    while len(world.lines) < count:
        instance += 1
        now_ms = world.now_ns // 1_000_000
        world.propose(now_ms + 1, instance % 5 + 1, f"value {instance}", instance=instance)
        world.propose(now_ms + 2, (instance + 1) % 5 + 1, f"other {instance}", instance=instance)
        world.run(now_ms + 60)
    return world.lines


SVG = "{http://www.w3.org/2000/svg}"
