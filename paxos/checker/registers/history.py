"""The history of a key-value store: its clients' requests and replies, and the injected faults."""

import json
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final, Literal

Value = int | str | None
"""A key or a value. As a value, ``None`` means that the key does not exist."""

Function = Literal["read", "write", "cas"]


class Status(StrEnum):
    """The outcome of an operation, as far as its client knows it."""

    OK = "ok"
    NO_KEY = "key-does-not-exist"
    """A read or a cas found no such key (Maelstrom's error 20)."""
    MISMATCH = "precondition-failed"
    """A cas did not find the expected value (Maelstrom's error 22)."""
    FAILED = "failed"
    """Any other definite error: the operation had no effect, and says nothing about the key."""
    UNKNOWN = "unknown"
    """No answer, or an indefinite error: the operation may take effect at any time, or never."""


_OBSERVATIONS: Final = {
    ("read", Status.OK),
    ("read", Status.NO_KEY),
    ("cas", Status.OK),
    ("cas", Status.NO_KEY),
}


@dataclass(slots=True, eq=False, kw_only=True)
class Operation:
    """One request. Its client sets ``status``, ``end`` and a read's ``value`` at the answer.

    An operation precedes another if its ``end`` is less than the other's ``start``.

    Attributes:
        process: the client's number.
        node: the node that got the request, or ``""`` if that is not known.
        value: the new value of a write or a cas, or the value that a read returned.
        expected: the value that a cas must find.
        start: a time before the request was sent. A trial counts nanoseconds since it began; a
            history that was read from a file counts entries.
        end: a time after the answer arrived. Only an ``UNKNOWN`` operation may have none.
    """

    process: int
    node: str = ""
    f: Function
    key: Value
    value: Value = None
    expected: Value = None
    status: Status = Status.UNKNOWN
    start: int
    end: int | None = None

    @property
    def may_write(self) -> bool:
        """Whether the operation changed the key, or may have."""
        return self.f != "read" and self.status in {Status.OK, Status.UNKNOWN}

    @property
    def is_mismatch(self) -> bool:
        """Whether the answer shows that the key did not hold ``expected``."""
        return self.f == "cas" and self.status is Status.MISMATCH

    @property
    def has_seen(self) -> bool:
        """Whether the answer shows exactly what the key held."""
        return (self.f, self.status) in _OBSERVATIONS

    @property
    def seen(self) -> Value:
        """The value that the key held, if :attr:`has_seen`."""
        if self.status is Status.NO_KEY:
            return None
        return self.value if self.f == "read" else self.expected

    def precedes(self, other: Operation) -> bool:
        """Return whether this operation had finished before the other one started."""
        return self.status is not Status.UNKNOWN and self.end is not None and self.end < other.start


@dataclass(frozen=True, slots=True)
class Fault:
    """A fault or a repair. It is shown in the account of a violation, and affects no result.

    Attributes:
        at: its time, on the clock of the operations.
        text: a clause such as ``n0 is cut off from n1 and n2``.
        is_repair: whether it ends all earlier faults.
    """

    at: int
    text: str
    is_repair: bool = False


@dataclass(slots=True)
class History:
    """The operations and faults of a run, in any order. No key exists at its beginning."""

    operations: list[Operation] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)


def as_value(item: object) -> Value:
    """Convert parsed JSON to a value. Anything but null, text or a whole number becomes text."""
    if isinstance(item, float) and item.is_integer():
        return int(item)
    if item is None or (isinstance(item, int | str) and not isinstance(item, bool)):
        return item
    return json.dumps(item, sort_keys=True)
