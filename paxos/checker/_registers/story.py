"""The name of a violation, and the numbered lines that describe it."""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from paxos.checker._registers.history import Fault, Operation, Status, Value

_MAX_OPERATION_COUNT: Final = 12
_MAX_FAULT_COUNT: Final = 8
_MAX_VALUE_LENGTH: Final = 24
_MAX_FAULT_LENGTH: Final = 200
_RESULTS: Final = {
    Status.OK: "ok",
    Status.NO_KEY: "no such key",
    Status.MISMATCH: "precondition failed",
    Status.FAILED: "failed",
    Status.UNKNOWN: "outcome unknown",
}


@dataclass(frozen=True, slots=True)
class Violation:
    """Operations on one key that are not linearizable.

    Attributes:
        anomaly: ``stale read``, ``lost write`` or ``invented value``, as the log checker names
            them, or ``failed write took effect``, or else ``not linearizable``.
        sentence: a clause such as ``a read returned an overwritten value``.
        operations: those that show it, with their original answers, in the order of their starts.
        lines: the numbered account of these operations and of the faults between them.
    """

    key: Value
    anomaly: str
    sentence: str
    operations: tuple[Operation, ...]
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class _Diagnosis:
    """A kind of violation. ``remark`` follows the last answer, with ``{}`` for ``other``'s step."""

    anomaly: str
    sentence: str
    remark: str = ""
    other: Operation | None = None


def describe(
    core: Sequence[Operation], operations: Sequence[Operation], faults: Sequence[Fault]
) -> Violation:
    """Describe the violation that shrinking has reduced from one key's operations to ``core``."""
    observers = [one for one in core if one.has_seen or one.is_mismatch]
    last = max(observers, key=lambda one: one.end or 0)
    seen = {one.seen for one in core if one.has_seen}
    sources = [x for x in operations if x.f != "read" and x.value in seen and not last.precedes(x)]
    written = {one.value for one in sources if one.may_write}
    sources = [one for one in sources if one.may_write or one.value not in written]
    shown = sorted(dict.fromkeys([*core, *sources]), key=lambda one: one.start)
    found = _diagnose(last, shown, operations)
    lines = _lines(shown, faults, last, found)
    return Violation(last.key, found.anomaly, found.sentence, tuple(shown), tuple(lines))


def _diagnose(
    last: Operation, shown: list[Operation], operations: Sequence[Operation]
) -> _Diagnosis:
    unnamed = _Diagnosis("not linearizable", "no order of these operations explains their results")
    if not last.has_seen:
        return unnamed
    attempts = [x for x in shown if x.f != "read" and x.value == last.seen and not last.precedes(x)]
    sources = [one for one in attempts if one.may_write]
    if last.seen is not None and not attempts:
        sentence = f"a {last.f} found a value that no client had written"
        return _Diagnosis("invented value", sentence, "which no client had written")
    if last.seen is not None and not sources:
        sentence = f"a {last.f} found the value of a write that had failed"
        remark = "although step {} failed"
        return _Diagnosis("failed write took effect", sentence, remark, attempts[-1])
    for newer in reversed(shown):
        if newer is last or not _replaces(newer, last.seen, sources, shown):
            continue
        if newer.precedes(last):
            remark = "although step {} had finished"
            if newer.may_write and _is_lost(newer, last, operations):
                return _Diagnosis("lost write", "an acknowledged write was lost", remark, newer)
            what = "an overwritten value" if last.seen is not None else "no value after a write"
            verb = "returned" if last.f == "read" else "found"
            return _Diagnosis("stale read", f"a {last.f} {verb} {what}", remark, newer)
        if last.may_write and newer.f == "cas" and newer.seen == last.seen:
            sentence = "two cas operations replaced the same value"
            return _Diagnosis("lost write", sentence, "although step {} succeeded too", newer)
    return unnamed


def _replaces(
    newer: Operation, old: Value, sources: list[Operation], shown: list[Operation]
) -> bool:
    """Return whether an operation wrote or read a value that came after the value ``old``."""
    if newer.status is not Status.OK or newer.value == old:
        return False
    if all(one.precedes(newer) for one in sources):
        return True
    readers = [one for one in shown if one.has_seen and one.seen == old]
    is_unique = len(sources) + (old is None) == 1
    return is_unique and any(one is newer or one.precedes(newer) for one in readers)


def _is_lost(write: Operation, last: Operation, operations: Sequence[Operation]) -> bool:
    """Return whether a write seems gone from the store, and not just late at one node.

    Clients cannot know that for certain. This chooses only the name of the violation.
    """
    later = [one for one in operations if one.has_seen and write.precedes(one)]
    if any(one.seen == write.value and not one.precedes(last) for one in later):
        return False
    stale = [one for one in later if one.seen == last.seen]
    return any(one.may_write for one in stale) or len({one.node for one in stale}) > 1


def _lines(
    shown: list[Operation], faults: Sequence[Fault], last: Operation, found: _Diagnosis
) -> list[str]:
    latest = shown[-_MAX_OPERATION_COUNT:]
    listed = [one for one in shown if one in latest or one is last or one is found.other]
    relevant = _faults_during(faults, listed[0].start, last.end or 0)
    steps: list[Operation | Fault] = [*relevant[-_MAX_FAULT_COUNT:], *listed]
    steps.sort(key=lambda one: one.at if isinstance(one, Fault) else one.start)
    width = max(len(_request(one)) for one in listed)
    lines = []
    for number, one in enumerate(steps, 1):
        if isinstance(one, Fault):
            text = _printable(one.text, _MAX_FAULT_LENGTH)
        else:
            text = f"{_request(one):{width}}   {_result(one)}"
            if one is last and found.remark:
                text += ", " + found.remark.format(found.other and steps.index(found.other) + 1)
            elif overlap := _overlap(one, steps, number):
                text += f" (answered after step {overlap} began)"
        lines.append(f"{number:{len(str(len(steps)))}}. {text}")
    omitted = {"operations": len(shown) - len(listed), "faults": len(relevant) - _MAX_FAULT_COUNT}
    notes = [f"(earlier {what} not shown: {n:,})" for what, n in omitted.items() if n > 0]
    return notes + lines


def _overlap(one: Operation, steps: list[Operation | Fault], number: int) -> int:
    """Return the number of the last later operation that began before this one ended, or 0."""
    if one.status is Status.UNKNOWN:
        return 0
    later = enumerate(steps[number:], number + 1)
    return max((n for n, x in later if isinstance(x, Operation) and not one.precedes(x)), default=0)


def _faults_during(faults: Sequence[Fault], start: int, end: int) -> list[Fault]:
    """Return the faults of a period, and the earlier ones that were not repaired at its start."""
    found: list[Fault] = []
    for fault in sorted(faults, key=lambda one: one.at):
        if fault.is_repair and fault.at < start:
            found.clear()
        elif fault.at <= end:
            found.append(fault)
    return found


def _request(one: Operation) -> str:
    who = _printable(one.node, _MAX_VALUE_LENGTH) or f"process {one.process}"
    key = "" if one.key is None else f" key {value_text(one.key)}"
    if one.f == "read":
        return f"{who}: read{key}"
    if one.f == "write":
        return f"{who}: write{key and key + ' ='} {value_text(one.value)}"
    return f"{who}: cas{key and key + ','} {value_text(one.expected)} to {value_text(one.value)}"


def _result(one: Operation) -> str:
    is_value = one.f == "read" and one.status is Status.OK
    return value_text(one.value) if is_value else _RESULTS[one.status]


def value_text(value: Value) -> str:
    """Return a key or a value as short JSON."""
    return _printable(json.dumps(value, ensure_ascii=False), _MAX_VALUE_LENGTH)


def _printable(text: str, max_length: int) -> str:
    short = text if len(text) <= max_length else text[: max_length - 3] + "..."
    return "".join(one if one.isprintable() else "?" for one in short)
