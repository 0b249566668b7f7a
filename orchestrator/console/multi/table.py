"""The closing table of a Multi-Paxos run: what each node has of each slot, and the store."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Final

from rich.console import Console
from rich.table import Table
from rich.text import Text

from orchestrator.console.multi.facts import CHANGE, REPLACEMENT, UPKEEP, Facts
from orchestrator.console.multi.labels import counted, word
from orchestrator.console.rows import names
from orchestrator.utils.wrapping import wrapped
from paxos.events import Event
from paxos.events.multi.slots import slot_name
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.data import bytes_of
from paxos.multi_protocol.store import Store

_MAX_ROW_COUNT: Final = 12
"""With more rows than this, consecutive slots share a row if their cells are the same."""
_MAX_KEY_COUNT: Final = 10
_NOT_SHOWN: Final = {UPKEEP: "renewals and pulses", CHANGE: "the reads of add and remove"}
_UNLIMITED_WIDTH: Final = 10_000
"""A table is laid out at this width, so that no cell is wrapped or cut."""

_Column = tuple[str, ...]


@dataclass(slots=True)
class _Node:
    """One node's replicated log, according to the events since its last start.

    Attributes:
        last: the last slot that the node's key-value store includes.
        jumps: a (slot, label) pair for each time that the node advanced to a slot without applying
            the slots one by one. The label is ``checkpoint``, ``snapshot`` or ``skipped``.
        applied, accepted: map each slot to the batch that the node applied or accepted in it.
    """

    last: int = 0
    jumps: list[tuple[int, str]] = field(default_factory=list)
    applied: dict[int, object] = field(default_factory=dict)
    accepted: dict[int, object] = field(default_factory=dict)
    is_down: bool = False

    def take(self, event: Event) -> None:
        match event["event"]:
            case "multi_recovered":
                self.last = event["slot"]
                self.applied = {}
                self.jumps = [(self.last, "checkpoint")]
                self.accepted = {pair["slot"]: pair["value"] for pair in event["accepted"]}
            case "snapshot_installed" | "epoch_started":
                self.last = event["slot"]
                self.jumps.append((self.last, "snapshot" if "digest" in event else "skipped"))
            case "slot_applied":
                self.last = event["slot"]
                self.applied[self.last] = event["value"]
            case "multi_persisted" if event["accepted"] is not None:
                self.accepted[event["slot"]] = event["accepted"]["value"]
            case _:
                pass

    def cell(self, slot: int, value: object) -> str:
        if slot in self.applied:
            return "applied" if self.applied[slot] == value else "DIFFERENT"
        if slot <= self.last:
            return next((label for last, label in self.jumps if slot <= last), "applied")
        if slot in self.accepted:
            return "accepted" if self.accepted[slot] == value else "other value"
        return "-"


def closing_table(
    events: Sequence[Event], facts: Facts, width: int, *, is_safe: bool, when: str = "at the end"
) -> Iterator[Text]:
    """Yield the lines of :func:`log_table`, under a heading."""
    rows, sentences = log_table(events, facts, is_safe=is_safe)
    if rows or sentences:
        yield Text(f"Replicated log {when}", "bold cyan")
    if rows:
        yield from _aligned(rows, facts.members, width)
    for sentence in sentences:
        yield from map(Text, wrapped(sentence, width, "  ", "    "))


def log_table(
    events: Sequence[Event], facts: Facts, *, is_safe: bool
) -> tuple[list[list[str]], list[str]]:
    """Return rows of a slot, its batch and a cell for each node, and sentences about the store.

    After a safety violation the store is left out, because the nodes may hold a different one.
    """
    nodes = {name: _Node() for name in facts.members}
    for event in events:
        if event["node"] in nodes:
            nodes[event["node"]].take(event)
        if event["event"] == "node_exited" and event["of"] in nodes:
            nodes[event["of"]].is_down = True
        elif event["event"] == "node_started" and event["node"] in nodes:
            nodes[event["node"]].is_down = False
    applied = {e["slot"]: e["value"] for e in reversed(facts.of("slot_applied"))}
    values = {e["slot"]: e["value"] for e in facts.of("slot_opened")} | applied
    if not values:
        return [], []
    shown = {slot: v for slot, v in values.items() if facts.workload_of_batch(v) not in _NOT_SHOWN}
    up = {name: node for name, node in nodes.items() if not node.is_down}
    sentences = list(_stores(up, applied, facts)) if is_safe else []
    for workload, commands in _NOT_SHOWN.items():
        if count := sum(facts.workload_of_batch(value) == workload for value in values.values()):
            slots = counted(count, "slot")
            sentences.insert(0, f"Not shown: {slots} with only {commands} (use -v).")
    if down := nodes.keys() - up.keys():
        sentences.append(f"Down, and shown as before the crash: {names(down)}")
    return _slot_rows(nodes, shown, facts), sentences


def _slot_rows(nodes: dict[str, _Node], values: dict[int, object], facts: Facts) -> list[list[str]]:
    cells = {slot: [node.cell(slot, values[slot]) for node in nodes.values()] for slot in values}
    ordinary_slots = [slot for slot in sorted(values) if not facts.workload_of_batch(values[slot])]
    unmerged_slots = set(
        ordinary_slots
        if len(ordinary_slots) <= _MAX_ROW_COUNT
        else ordinary_slots[:3] + ordinary_slots[-3:]
    )

    def likeness(slot: int) -> tuple[object, ...]:
        workload = facts.workload_of_batch(values[slot])
        return slot in unmerged_slots and slot, workload, cells[slot], facts.epochs.of(slot)

    rows = []
    for (is_single, workload, row_cells, _), group in groupby(sorted(values), likeness):
        slots = list(group)
        count = sum(len(facts.commands(values[slot]) or ()) for slot in slots)
        label = "workload: " * bool(workload) + counted(count, "command")
        if workload == REPLACEMENT:
            label = f"replace: {counted(count, 'read')}"
        span = "-".join(map(slot_name, sorted({slots[0], slots[-1]})))
        assert isinstance(row_cells, list), "the group key must hold a list of cells"
        rows.append([span, facts.label(values[slots[0]]) if is_single else label, *row_cells])
    return rows


def _aligned(rows: list[list[str]], nodes: list[str], width: int) -> Iterator[Text]:
    """Yield the rows in columns. If they are too wide, nodes with equal columns share one.

    If that is not enough, the remaining nodes get a further table.
    """
    slots, batches, *cells = zip(*rows, strict=True)
    fixed = [("slot", *slots), ("batch", *batches)]
    lines = _table_lines(
        [*fixed, *((node, *node_cells) for node, node_cells in zip(nodes, cells, strict=True))]
    )
    if _width_of(lines) > width:
        nodes_by_cells: dict[tuple[str, ...], list[str]] = {}
        for node, node_cells in zip(nodes, cells, strict=True):
            nodes_by_cells.setdefault(node_cells, []).append(node)
        yield from _split(
            fixed,
            [(names(group), *node_cells) for node_cells, group in nodes_by_cells.items()],
            width,
        )
    else:
        yield from lines


def _split(fixed: list[_Column], columns: list[_Column], width: int) -> Iterator[Text]:
    """Yield as few tables as fit the width. Each begins with the fixed columns."""
    while columns:
        count = len(columns)
        while count > 1 and _width_of(_table_lines([*fixed, *columns[:count]])) > width:
            count -= 1
        yield from _table_lines([*fixed, *columns[:count]])
        columns = columns[count:]


def _width_of(lines: list[Text]) -> int:
    return max(line.cell_len for line in lines)


def _table_lines(columns: list[_Column]) -> list[Text]:
    table = Table.grid(padding=(0, 0, 0, 2), pad_edge=True)
    for row in zip(*columns, strict=True):
        table.add_row(*map(Text, row))
    lines = Console(width=_UNLIMITED_WIDTH).render_lines(table, pad=False)
    texts = [Text("".join(segment.text for segment in line).rstrip()) for line in lines]
    texts[0].style = "dim"
    return texts


def _stores(nodes: dict[str, _Node], applied: dict[int, object], facts: Facts) -> Iterator[str]:
    """Replay the applied slots, and describe each revision of the store that a node has."""
    store = Store()
    slots = sorted(applied, reverse=True)
    if slots and slots[-1] != 1:
        return
    holders: dict[str, list[str]] = {}
    for last in sorted({node.last for node in nodes.values()}):
        while slots and slots[-1] <= last:
            commands = facts.commands(applied[slots.pop()])
            if commands is None:
                return
            for command in commands:
                store.run(Command.from_fields(command))
        keys = sorted(store.entries, key=bytes_of)
        shown = [f"{word(key)}={word(store.entries[key].value)}" for key in keys[:_MAX_KEY_COUNT]]
        if omitted_count := len(keys) - len(shown):
            shown.append(f"and {omitted_count:,} more")
        text = f"(revision {store.revision}): {', '.join(shown) or 'empty'}"
        holders.setdefault(text, []).extend(name for name in nodes if nodes[name].last == last)
    for text, group in holders.items():
        yield f"Store on {names(group)} {text}"
