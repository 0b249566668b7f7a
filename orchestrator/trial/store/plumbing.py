"""The skeleton's classes ``IO`` and ``Disk``, with a simulated clock, disk and network."""

import math
import random
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Final

from orchestrator.trial.store.encoding import decode, encode
from orchestrator.trial.store.steps import (
    FailingSave,
    Handled,
    Happening,
    PowerFailed,
    PrintedText,
    Replied,
    Saved,
)

_MIN_DELAY_S: Final = 0.001
"""Time passes even if a node keeps setting a timer of 0 s."""
_OWN_WAVE_COUNT: Final = 6
"""How often a node answers its own messages before other messages can arrive."""
_PRINT_LIMIT_BYTES: Final = 2_000


@dataclass
class Machine:
    """What outlasts a node's process.

    Attributes:
        records: the records on the disk, of which the first ``synced_count`` survive a power loss.
        now_s: the time of the run.
        lead_s: how far this machine's clock is ahead of that.
        has_power: without power, the rest of a method has no effect.
        outbox: the destination, kind and fields of each message that was sent in this step.
        happenings: the effects in this step, if the run is being described.
    """

    records: list[bytes] = field(default_factory=list)
    synced_count: int = 0
    now_s: float = 0
    lead_s: float = 0
    failing_save: FailingSave | None = None
    has_power: bool = True
    outbox: list[tuple[str, str, bytes]] = field(default_factory=list)
    happenings: list[Happening] | None = None


class SimulatedDisk:
    """A node's ``io.disk``."""

    def __init__(self, machine: Machine) -> None:
        self.records = [decode(record) for record in machine.records]
        self._machine = machine

    def save(self, record: Any, *, sync: bool = True) -> None:
        """Append a record. If ``sync`` is true, all records survive a power loss afterwards."""
        machine = self._machine
        encoded = encode(record)
        if not machine.has_power:
            return
        if machine.failing_save is FailingSave.SECOND:
            machine.failing_save = FailingSave.FIRST
        elif machine.failing_save is FailingSave.FIRST or (machine.failing_save and machine.outbox):
            machine.has_power = False
        if machine.has_power:
            machine.records.append(encoded)
            machine.synced_count = len(machine.records) if sync else machine.synced_count
        if machine.happenings is not None:
            copy = decode(encoded)
            machine.happenings.append(Saved(copy, sync) if machine.has_power else PowerFailed(copy))


class SimulatedIO:
    """A node's ``io``. The skeleton documents the attributes and methods that a node may use.

    Attributes:
        timers: the time of the run at which each method is due.
    """

    def __init__(
        self, name: str, names: list[str], machine: Machine, answer: Callable[[Any, Any], None]
    ) -> None:
        self.name = name
        self.names = list(names)
        self.disk = SimulatedDisk(machine)
        self.timers: dict[Callable[[], object], float] = {}
        self.node: Any = None
        self._all_names = names
        self._machine = machine
        self._answer = answer
        self._own_messages: deque[tuple[str, bytes]] = deque()

    def send(self, dest: str, kind: str, /, **fields: Any) -> None:
        """Send a message to one node."""
        if dest not in self._all_names:
            raise ValueError(f"cannot send {kind!r} to {dest!r}, which is not in io.names")
        self._send(dest, kind, encode(fields))

    def broadcast(self, kind: str, /, **fields: Any) -> None:
        """Send a message to every node, including this one."""
        encoded = encode(fields)
        for dest in self.names:
            self._send(dest, kind, encoded)

    def reply(self, request: Any, reply: Any) -> None:
        """Answer a client."""
        body = decode(encode({**reply, "in_reply_to": request["body"]["msg_id"]}))
        if self._machine.has_power:
            if self._machine.happenings is not None:
                self._machine.happenings.append(Replied(request, body))
            self._answer(request["src"], body)

    def set_timer(
        self, method: Callable[[], object], delay_s: float, max_delay_s: float | None = None
    ) -> None:
        """Call ``method()`` once, after a fixed or random delay."""
        delay_s = random.uniform(delay_s, max_delay_s or delay_s)  # noqa: S311
        self.timers[method] = self._machine.now_s + max(delay_s, _MIN_DELAY_S)

    # The simulation calls the rest.

    @property
    def clock_s(self) -> float:
        """The time on this node's clock."""
        return self._machine.now_s + self._machine.lead_s

    def advance_clock(self, seconds: float) -> None:
        """Let time pass on this node alone."""
        self._machine.lead_s += seconds
        self.timers = {method: due_s - seconds for method, due_s in self.timers.items()}

    def due_s(self) -> float:
        """Return the time of the run at which the next timer is due."""
        return min(self.timers.values(), default=math.inf)

    def handle(self, sender: str, kind: str, fields: bytes) -> None:
        """Pass a message to the node's method for it."""
        if self._machine.happenings is not None:
            self._machine.happenings.append(Handled(sender, kind, decode(fields)))
        getattr(self.node, f"on_{kind}")(sender, **decode(fields))

    def handle_own_messages(self) -> None:
        """Deliver the node's messages to itself. A node may send those forever, so stop early."""
        for _ in range(_OWN_WAVE_COUNT):
            if not self._own_messages:
                return
            for _ in range(len(self._own_messages)):
                message = self._own_messages.popleft()
                if self._machine.has_power:
                    self.handle(self.name, *message)
        self.set_timer(self.handle_own_messages, 0)

    def record_print(self, data: bytes) -> None:
        """Note the node's output, if the run is being described."""
        happenings = self._machine.happenings
        if happenings is not None and self._machine.has_power:
            if not (happenings and isinstance(text := happenings[-1], PrintedText)):
                happenings.append(text := PrintedText())
            text.data.extend(data[: _PRINT_LIMIT_BYTES - len(text.data)])

    def _send(self, dest: str, kind: str, fields: bytes) -> None:
        if dest == self.name:
            self._own_messages.append((kind, fields))
        elif self._machine.has_power:
            self._machine.outbox.append((dest, kind, fields))
