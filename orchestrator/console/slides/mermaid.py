"""Rows as Mermaid sequence diagrams, each of which fits on a slide.

The syntax suits Mermaid 10.9 and later, and beautiful-mermaid, with which Marp draws. The latter
needs ``sequenceDiagram`` in the first line, draws a cross as an ordinary arrowhead, and drops the
notes above the first arrow. Both need a label on each arrow.
"""

from collections.abc import Iterator, Sequence
from itertools import accumulate, takewhile
from typing import Final

from rich.cells import cell_len, chop_cells

from orchestrator.console.flow_text import remarks_text
from orchestrator.console.rows import Kind, Row, names
from orchestrator.console.slides.arrivals import Sentence
from orchestrator.console.slides.markup import markdown_text, mermaid_text, one_line

# reveal.js would start a new slide at the `---` lines of Mermaid's other syntax for settings.
_START: Final = """\
```mermaid
sequenceDiagram
  %%{init: {"fontSize": 20, "themeVariables": {"actorLineColor": "silver", \
"noteBkgColor": "transparent", "noteBorderColor": "transparent"}, \
"sequence": {"mirrorActors": false, "height": 36, "actorMargin": 90, \
"messageMargin": 8, "boxMargin": 5, "noteMargin": 2}}}%%"""
_BACKGROUNDS: Final = {
    Kind.STEP: "rgba(60,120,220,0.2)",
    Kind.FAULT: "rgba(230,80,40,0.2)",
    Kind.CHOSEN: "rgba(40,170,70,0.2)",
}
_MAX_HEIGHT: Final = 22
"""The room on a slide. Heights are in lines of a label."""
_MAX_LABEL_HEIGHT: Final = 6
_LOOP_HEIGHT: Final = 1.6
_PARAGRAPH_HEIGHT: Final = 2.2
_PARAGRAPH_WIDTH: Final = 62
_LABEL_WIDTHS: Final = (52, 40, 60, 80, 100)
"""The columns in a line of a label, by the number of gaps between lifelines that it spans."""


class SequenceDiagrams:
    """The diagrams of a run's rows, each of which is a note or a single arrow."""

    def __init__(self, rows: Sequence[Row], members: Sequence[str]) -> None:
        self._rows = rows
        self._has_instances = len({row.instance for row in rows} - {None}) > 1
        ends = set(members).union(*({row.hub, *row.peers} for row in rows)) - {""}
        self._lifelines = sorted(ends, key=lambda name: (name != "client", len(name), name))

    def slides(self) -> Iterator[str]:
        """Yield Markdown for each slide: the notes before its first arrow, and then a diagram."""
        for part in self._parts():
            rows = list(self._with_instances(part))
            leading = list(takewhile(lambda row: not row.hub, rows))
            blocks = [f"**{markdown_text(' '.join(self._label(row)))}**" for row in leading]
            if drawn := rows[len(leading) :]:
                lines = [f"participant {name}" for name in self._lifelines]
                lines += (line for row in drawn for line in self._statements(row))
                blocks.append("\n  ".join([_START, *lines]) + "\n```")
            yield "\n\n".join(blocks)

    def _with_instances(self, rows: Sequence[Row]) -> Iterator[Row]:
        instance = None
        for row in rows:
            if self._has_instances and row.instance not in {None, instance}:
                instance = row.instance
                yield Row(Kind.STEP, f"Instance {instance}")
            yield row

    def _parts(self) -> Iterator[Sequence[Row]]:
        """Split the rows into slides, before a caption if there is one in the second half."""
        rows = [row for row in self._rows if self._label(row)]
        room = _MAX_HEIGHT - _PARAGRAPH_HEIGHT * self._has_instances
        while rows:
            heights = accumulate(self._heights(rows[:_MAX_HEIGHT]))
            end = max(1, sum(height <= room for height in heights))
            if end < len(rows):
                candidates = range(end, end // 2, -1)
                captions = (i for i in candidates if rows[i].kind is Kind.STEP)
                arrows = (i for i in candidates if rows[i].hub)
                end = next(captions, None) or next(arrows, end)
            yield rows[:end]
            rows = rows[end:]

    def _heights(self, rows: Sequence[Row]) -> Iterator[float]:
        """Yield the height of each row on a slide that begins with the first, in lines of a label."""
        is_in_diagram = False
        for row in rows:
            is_in_diagram |= bool(row.hub)
            if not is_in_diagram:
                yield _PARAGRAPH_HEIGHT * (1 + cell_len(row.text) // _PARAGRAPH_WIDTH)
            elif row.hub:
                yield len(self._label(row)) + (_LOOP_HEIGHT if row.hub in row.peers else 0.5)
            else:
                yield len(self._label(row))

    def _statements(self, row: Row) -> list[str]:
        label = list(map(mermaid_text, self._label(row)))
        if row.hub:
            (peer,) = row.peers
            arrow = f"{peer}-->>{row.hub}" if row.is_reply else f"{row.hub}->>{peer}"
            lines = [f"{arrow}: {'<br>'.join(label)}"]
        else:
            # Marp leaves room for only one line in a note.
            lines = [f"Note over {','.join(self._span(row))}: {line}" for line in label]
        # Marp skips these two keywords in capitals. In lower case it draws a frame with their text.
        background = _BACKGROUNDS.get(row.kind)
        return [f"RECT {background}", *lines, "END"] if background else lines

    def _span(self, row: Row) -> list[str]:
        """Return the outer lifelines of a row. A note that is about no node spans all of them."""
        nodes = [name for name in self._lifelines if name in {row.hub, *row.peers}]
        nodes = nodes or self._lifelines
        return list(dict.fromkeys([nodes[0], nodes[-1]]))

    def _label(self, row: Row) -> list[str]:
        """Return the lines of a row's text. Its remarks get their own line if necessary."""
        span = self._span(row)
        gap_count = self._lifelines.index(span[-1]) - self._lifelines.index(span[0])
        width = _LABEL_WIDTHS[min(gap_count, len(_LABEL_WIDTHS) - 1)]
        subject = "" if row.hub or isinstance(row, Sentence) else names(row.peers)
        lines = _wrapped(f"{subject} {row.text}", width)
        lines += _wrapped(f"[{remarks_text(row)}]", width) if row.remarks else []
        return [" ".join(lines)] if lines and cell_len(" ".join(lines)) <= width else lines


def _wrapped(text: str, width: int) -> list[str]:
    """Wrap a text by its width on the screen, where a Chinese character takes two columns."""
    lines: list[str] = []
    for word in one_line(text).split(" "):
        if lines and cell_len(f"{lines[-1]} {word}") <= width:
            lines[-1] += f" {word}"
        else:
            lines += chop_cells(word, width)
    lines = [line for line in lines if line.strip()]
    if len(lines) > _MAX_LABEL_HEIGHT:
        return [*lines[: _MAX_LABEL_HEIGHT - 1], "[...]"]
    return lines
