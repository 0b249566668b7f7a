"""The rows of a message flow as Mermaid sequence diagrams, each of which fits on a slide."""

from collections.abc import Iterator, Sequence
from itertools import accumulate
from textwrap import TextWrapper
from typing import Final

from orchestrator.console.flow_text import remarks_text
from orchestrator.console.markup import mermaid_text
from orchestrator.console.rows import Kind, Row, names
from paxos.events import Event, event_id_of

_START: Final = """\
```mermaid
---
config:
  fontSize: 20
  themeVariables: {fontSize: 20px, actorLineColor: silver,
    noteBkgColor: transparent, noteBorderColor: transparent}
  sequence: {mirrorActors: false, height: 36, actorMargin: 140,
    messageMargin: 8, boxMargin: 8, noteMargin: 2}
---
sequenceDiagram"""
_BACKGROUNDS: Final = {
    Kind.STEP: "rgba(60, 120, 220, 0.2)",
    Kind.FAULT: "rgba(230, 80, 40, 0.2)",
    Kind.CHOSEN: "rgba(40, 170, 70, 0.2)",
}
_MAX_LINE_COUNT: Final = 24
"""The lines of text in a diagram. This also keeps it below Mermaid's limit of 50,000 characters."""
_LABEL_WIDTHS: Final = (46, 46, 62, 90, 110)
"""The characters in a line of a label, by the number of gaps between lifelines that it spans."""


class SequenceDiagrams:
    """The diagrams of a run's rows. The events tell which messages arrived."""

    def __init__(
        self, rows: Sequence[Row], members: Sequence[str], events: Sequence[Event]
    ) -> None:
        self._rows = rows
        self._members = set(members)
        ends = self._members.union(*({row.hub, *row.peers} for row in rows if row.hub))
        self._lifelines = sorted(ends, key=lambda name: (name != "client", len(name), name))
        causes = {event.get("cause") for event in events if event["event"].endswith("_received")}
        self._arrived = {event_id_of(e): e for e in events if event_id_of(e) in causes}

    def blocks(self) -> Iterator[str]:
        """Yield a fenced block of Markdown for each diagram."""
        has_instances = len({row.instance for row in self._rows} - {None}) > 1
        for part in self._parts():
            lines = [f"participant {name}" for name in self._lifelines]
            instance = None
            for row in part:
                if has_instances and row.instance not in {None, instance}:
                    instance = row.instance
                    lines += self._statements(Row(Kind.STEP, f"Instance {instance}"))
                lines += self._statements(row)
            yield "\n  ".join([_START, *lines]) + "\n```"

    def _parts(self) -> Iterator[Sequence[Row]]:
        """Split the rows into diagrams, before a caption if there is one in the second half."""
        rows = self._rows
        while rows:
            heights = accumulate(len(self._label(row)) for row in rows[:_MAX_LINE_COUNT])
            end = sum(height <= _MAX_LINE_COUNT for height in heights)
            if end < len(rows):
                end = next((i for i in range(end, end // 2, -1) if rows[i].kind is Kind.STEP), end)
            yield rows[:end]
            rows = rows[end:]

    def _statements(self, row: Row) -> list[str]:
        label = "<br>".join(map(mermaid_text, self._label(row)))
        note = f"Note over {self._lifelines[0]},{self._lifelines[-1]}: {label}"
        lines = list(self._arrows(row, label)) if row.hub else [note]
        background = _BACKGROUNDS.get(row.kind)
        return [f"rect {background}", *lines, "end"] if background else lines

    def _label(self, row: Row) -> list[str]:
        """Return the lines of a row's text. Its remarks get their own line if necessary."""
        span = len(self._lifelines) - 1
        subject = names(row.peers)
        if row.hub:
            span = max(self._distance(row.hub, peer) for peer in row.peers)
            group = "all" if row.peers == self._members else names(row.peers)
            subject = f"{'from' if row.is_reply else 'to'} {group}:" * (len(row.peers) > 1)
        width = _LABEL_WIDTHS[min(span, len(_LABEL_WIDTHS) - 1)]
        wrap = TextWrapper(width, max_lines=_MAX_LINE_COUNT // 2, break_on_hyphens=False).wrap
        lines = wrap(f"{subject} {row.text}".strip())
        lines += wrap(f"[{remarks_text(row)}]") if row.remarks else []
        return [" ".join(lines)] if len(" ".join(lines)) <= width else lines

    def _distance(self, first: str, second: str) -> int:
        return abs(self._lifelines.index(first) - self._lifelines.index(second))

    def _arrows(self, row: Row, label: str) -> Iterator[str]:
        """Yield an arrow for each peer. Only the first, which is the longest, has the label."""
        # A node's message to itself takes much room, so in a group only the label mentions it.
        peers = sorted(row.peers - {row.hub} or row.peers)
        for peer in sorted(peers, key=lambda peer: -self._distance(row.hub, peer)):
            source, to = (peer, row.hub) if row.is_reply else (row.hub, peer)
            is_stopped = row.fate in {"held", "lost"} or peer in row.remarks.get("held", ())
            head = "x" if is_stopped or not self._has_arrived(row, source, to) else ">>"
            yield f"{source}{'--' if row.is_reply else '-'}{head}{to}: {label}"
            label = ""

    def _has_arrived(self, row: Row, source: str, to: str) -> bool:
        # The remarks do not tell, because they leave out a receiver that is down.
        arrived = (self._arrived[name] for name in row.messages if name in self._arrived)
        return not row.messages or any((e["node"], e["to"]) == (source, to) for e in arrived)
