"""Jepsen's ``history.edn`` for registers, which Maelstrom also writes for ``lin-kv``."""

import json
from collections.abc import Iterator
from itertools import count
from typing import Final

from paxos.checker._registers.history import History, Operation, Status, Value

_TYPES: Final = {Status.OK: "ok", Status.UNKNOWN: "info"}
_OBSERVED_ERRORS: Final = (Status.NO_KEY, Status.MISMATCH)
"""The failures that say something about the key. Their values are Maelstrom's error names."""


def to_edn(history: History) -> str:
    """Return a history as one map per line, with the faults as entries of the nemesis."""
    # At equal times an invocation comes first, so that the operations remain concurrent.
    entries = sorted(_entries(history), key=lambda entry: entry[:2])
    return "".join(
        f"{{:index {index}, :time {time}, {fields}}}\n"
        for index, (time, _, fields) in enumerate(entries)
    )


def _entries(history: History) -> Iterator[tuple[int, bool, str]]:
    for fault in history.faults:
        f = "stop" if fault.is_repair else "start"
        yield fault.at, False, f":type :info, :process :nemesis, :f :{f}, :value {_edn(fault.text)}"
    for process, one in _with_processes(history.operations):
        fields = f":process {process}, :f :{one.f}"
        fields += f", :node {_edn(one.node)}" if one.node else ""
        yield one.start, False, f":type :invoke, {fields}, :value {_argument(one, None)}"
        if one.end is not None:
            fields += f", :value {_argument(one, one.value)}"
            fields += f", :error [:{one.status}]" if one.status in _OBSERVED_ERRORS else ""
            yield one.end, True, f":type :{_TYPES.get(one.status, 'fail')}, {fields}"


def _with_processes(operations: list[Operation]) -> Iterator[tuple[int, Operation]]:
    """Number the processes. In Jepsen, a client that has an open operation needs a new number."""
    unused = count(max((one.process for one in operations), default=0) + 1)
    latest: dict[int, tuple[int, Operation]] = {}
    for one in sorted(operations, key=lambda one: one.start):
        process, previous = latest.get(one.process, (one.process, None))
        if previous and not previous.precedes(one):
            process = next(unused)
        latest[one.process] = process, one
        yield process, one


def _argument(one: Operation, read: Value) -> str:
    value = _edn(read if one.f == "read" else one.value)
    if one.f == "cas":
        value = f"[{_edn(one.expected)} {value}]"
    return f"[{_edn(one.key)} {value}]"


def _edn(value: Value) -> str:
    return "nil" if value is None else json.dumps(value)
