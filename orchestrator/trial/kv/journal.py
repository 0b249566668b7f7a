"""The record of a cluster's messages, and its text in ``messages.log``."""

from collections import deque
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, Literal

from orchestrator.trial.kv.link_text import Link
from orchestrator.trial.kv.network import Packet
from paxos.checker.registers import Fault

JOURNAL_LIMIT_BYTES: Final = 16 << 20
_FLIGHT_LIMIT_NS: Final = 500_000_000
"""Longer than the network delays any message. An episode may keep one after its link has healed."""
CLIENT: Final = "client"
"""The sender of every request, and the destination of every reply."""

EntryKind = Literal["request", "reply", "delivered", "lost"]


@dataclass(slots=True, eq=False)
class Entry:
    """A message, and what happened to it. Times are nanoseconds on the cluster's clock.

    Attributes:
        ended_ns: when it was delivered or lost, if it was.
        event: how it ended, if it did.
    """

    sender: str
    dest: str
    line: bytes
    sent_ns: int
    ended_ns: int | None = None
    event: EntryKind | None = None
    was_held: bool = False


def seconds(time_ns: int) -> str:
    """Format a time. The log, the account and the page agree, so a search for one finds it."""
    return f"{time_ns / 1e9:.4f}"


class RecentMessages:
    """The most recent messages.

    Attributes:
        entries: the messages, in the order in which they were sent.
        omitted_count: how many older messages were dropped.
    """

    def __init__(self) -> None:
        self.entries: deque[Entry] = deque()
        self.omitted_count = 0
        self._size_bytes = 0
        # Each line has an ``id`` of its own.
        self._open: dict[bytes, Entry] = {}

    def add(
        self, now_ns: int, sender: str, event: EntryKind, line: bytes, dest: str = CLIENT
    ) -> None:
        """Record a message that does not pass through the network."""
        self._add(Entry(sender, dest, line, now_ns, now_ns, event))

    def send(self, now_ns: int, packet: Packet) -> None:
        """Record that a message has entered the network."""
        entry = Entry(packet.sender, packet.dest, packet.line, now_ns)
        self._open[packet.line] = entry
        self._add(entry)

    def end(self, now_ns: int, packet: Packet, *, arrives: bool, was_held: bool) -> None:
        """Record that a message has left the network."""
        if not (entry := self._open.pop(packet.line, None)):
            # The record of its sending was dropped.
            self._add(entry := Entry(packet.sender, packet.dest, packet.line, now_ns))
        entry.ended_ns = now_ns
        entry.was_held = was_held
        entry.event = "delivered" if arrives else "lost"

    def mark_held(self, links: Collection[Link]) -> None:
        """Record that the undelivered messages are held, if they are old or on these links."""
        for entry in self._open.values():
            is_old = self.entries[-1].sent_ns - entry.sent_ns > _FLIGHT_LIMIT_NS
            entry.was_held = is_old or (entry.sender, entry.dest) in links

    def read(self, faults: Sequence[Fault] = (), steps: Sequence[tuple[int, str]] = ()) -> bytes:
        """Return the messages, the faults, and the steps of an account as lines in time order."""
        rows = [(at_ns, "lab", "account", text.encode()) for at_ns, text in steps]
        rows += [
            (x.at, "lab", "repair" if x.is_repair else "fault", x.text.encode()) for x in faults
        ]
        rows += self._rows()
        rows.sort(key=lambda row: row[0])
        last_ns = rows[-1][0] if rows else 0
        for entry in self._open.values():
            rows.append(
                (last_ns, entry.sender, "still-held" if entry.was_held else "in-flight", entry.line)
            )
        gap = f"[{self.omitted_count:,} messages omitted]\n" if self.omitted_count else ""
        return gap.encode() + b"".join(
            f"{seconds(at_ns):>9} {sender:<6} {event:<10} ".encode() + text.rstrip() + b"\n"
            for at_ns, sender, event, text in rows
        )

    def _rows(self) -> Iterator[tuple[int, str, str, bytes]]:
        for entry in self.entries:
            if entry.was_held:
                yield entry.sent_ns, entry.sender, "held", entry.line
            if entry.event and entry.ended_ns is not None:
                yield entry.ended_ns, entry.sender, entry.event, entry.line

    def _add(self, entry: Entry) -> None:
        self.entries.append(entry)
        self._size_bytes += len(entry.line)
        while self._size_bytes > JOURNAL_LIMIT_BYTES:
            line = self.entries.popleft().line
            self._open.pop(line, None)
            self._size_bytes -= len(line)
            self.omitted_count += 1
