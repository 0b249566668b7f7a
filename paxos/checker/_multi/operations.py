"""The clients' history of a Multi-Paxos run, and whether it is linearizable.

An operation lasts from the event in which a node receives it to the event in which a node answers
it, so external clients are included. One operation precedes another if a chain of messages leads
from its answer to the other's arrival. Keys are independent, so each is checked by itself.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import Any, Final

from paxos.checker._multi.linearizability import (
    ILLEGAL,
    Clock,
    Finding,
    Operation,
    Outcome,
    linearize,
)
from paxos.checker._multi.reply_order import answers_first
from paxos.events import Line, line_id, logged_value
from paxos.events.narration import show

_Name = tuple[str, int]
_OPS: Final = frozenset({"put", "get", "delete", "cas"})
_SPARE_STEP_COUNT: Final = 200_000
"""How many steps the search of one key may take, besides a few for each operation."""
_MAX_CONFLICT_COUNT: Final = 20
_ANYTHING: Final = ("anything",)
"""The state of a key in a log that starts in the middle, until an operation reveals it."""
_LAST: Final = (2**63, 0)


@dataclass(frozen=True, slots=True)
class Conflict:
    """Operations on one key that no order explains.

    Attributes:
        operations: a description of each operation, with the IDs of its arrival and its answer.
            The last one is the operation that cannot be placed.
        names: the session and number of each operation's command.
    """

    key: str
    sentence: str
    operations: tuple[tuple[str, tuple[str, ...]], ...]
    names: tuple[_Name, ...]

    @property
    def events(self) -> tuple[str, ...]:
        """The IDs of all events that show the conflict."""
        return tuple(dict.fromkeys(one for _, events in self.operations for one in events))


@dataclass(frozen=True, slots=True)
class HistoryCheck:
    """The result of the check.

    Attributes:
        operation_count: the number of answered operations on single keys that were checked.
        undecided: one sentence for each key that could not be checked.
    """

    operation_count: int
    conflicts: tuple[Conflict, ...]
    undecided: tuple[str, ...]


@dataclass(slots=True)
class _Call:
    """What the log says about one command.

    Attributes:
        start: the clock at its earliest arrival, or ``None`` if that is not in the log.
        seen: the key's value before the command, if the answer includes it.
        position: its slot and index in the replicated log, which tells the search what to try first.
        new_slots: the slots with this command that were certainly not chosen before the log began.
    """

    op: str
    key: str
    value: Hashable
    compare: str | None
    expected: Hashable
    name: _Name
    start: Clock | None = field(default=None, compare=False)
    end: tuple[int, int] | None = field(default=None, compare=False)
    status: str = field(default="", compare=False)
    found: bool = field(default=False, compare=False)
    seen: Hashable = field(default=None, compare=False)
    is_proposed: bool = field(default=False, compare=False)
    position: tuple[int, int] = field(default=_LAST, compare=False)
    new_slots: tuple[int, ...] = field(default=(), compare=False)
    events: tuple[str, ...] = field(default=(), compare=False)


def check_history(lines: Iterable[Line], *, starts_empty: bool = True) -> HistoryCheck:
    """Check the events of a run, given in causal order. They are read once and not kept.

    Args:
        starts_empty: whether the log starts with an empty store and no command in progress.
    """
    history = _History(starts_empty=starts_empty)
    for line in answers_first(lines):
        history.take(line)
    count, conflicts, undecided = 0, [], []
    for key, operations in sorted(history.by_key().items()):
        if key in history.ambiguous_keys:
            reason = "a client used the same session and number for different commands"
            undecided.append(f"the key {show('value', key)} was not checked: {reason}")
            continue
        limit = _SPARE_STEP_COUNT + 10 * len(operations)
        finding = linearize(operations, None if starts_empty else _ANYTHING, _after, limit)
        if finding.outcome is Outcome.UNKNOWN:
            reason = f"the search reached its limit of {limit:,} steps"
            undecided.append(f"the key {show('value', key)} was not checked: {reason}")
            continue
        count += sum(operation.end is not None for operation in operations)
        if finding.outcome is Outcome.VIOLATED:
            conflicts.append(_conflict(key, finding, operations))
        if len(conflicts) == _MAX_CONFLICT_COUNT:
            break
    return HistoryCheck(count, tuple(conflicts), tuple(undecided))


class _History:
    """Collects the commands, and keeps a vector clock for each node and the orchestrator."""

    def __init__(self, *, starts_empty: bool) -> None:
        self.ambiguous_keys: set[str] = set()
        self._starts_empty = starts_empty
        self._calls: dict[_Name, _Call] = {}
        self._disks: dict[str, str] = {}
        # A node's disks count as separate processes, because the log does not order them.
        self._processes: dict[tuple[str, str], int] = {}
        self._clocks: dict[int, Clock] = defaultdict(tuple)
        self._sent: dict[str, Clock] = {}
        self._batches: dict[tuple[int, Hashable], list[_Call]] = {}
        # The calls of each process's proposals that no Promise had reported, by slot and ballot.
        self._new_batches: dict[tuple[int, int, str], list[_Call]] = {}
        # These link a node's answer back to the orchestrator. They map a ``command_invoked`` to
        # its operation number, a command to the waiting operations, and an operation to the
        # clock of its answer.
        self._invoked: dict[str, int] = {}
        self._awaited: dict[tuple[str, _Name], list[int]] = defaultdict(list)
        self._replies: dict[int, Clock] = {}
        self._first_answers: dict[tuple[int, str], tuple[int, Clock]] = {}

    def take(self, line: Line) -> None:
        event, node = line["event"], line["node"]
        if event == "node_started":
            self._disks[node] = line.get("disk", "")
        me = self._processes.setdefault((node, self._disks.get(node, "")), len(self._processes))
        if event == "commands_received":
            self._on_received(line, me)
        elif event == "commands_answered":
            self._on_answered(line, me)
        elif event == "slot_opened":
            self._on_opened(line, me)
        elif event == "slot_learned":
            for call in self._new_batches.pop((me, line["slot"], line.get("ballot", "")), ()):
                call.new_slots += (line["slot"],)
        elif event == "slot_applied":
            batch = self._batches.pop((line["slot"], _hashable(line["value"])), [])
            for index, call in enumerate(batch):
                call.position = min(call.position, (line["slot"], index))
        elif event == "command_invoked":
            self._sent[line_id(line)] = self._clocks[me]
            self._invoked[line_id(line)] = line["operation"]
        elif event == "command_completed":
            reply = self._replies.pop(line["operation"], ())
            self._merge(me, reply if line["outcome"] == "ok" else ())
        elif event.endswith("_sent"):
            self._sent[line_id(line)] = self._clocks[me]
        elif event.endswith("_received"):
            self._merge(me, self._sent.pop(line.get("cause", ""), ()))

    def _merge(self, process: int, other: Clock) -> None:
        own = self._clocks[process]
        if other and other != own:
            self._clocks[process] = tuple(map(max, zip_longest(own, other, fillvalue=0)))

    def _call(self, command: dict[str, Any]) -> _Call:
        value, expected = _hashable(command.get("value")), _hashable(command.get("expected"))
        name = command["session"], command["number"]
        new = _Call(command["op"], command["key"], value, command.get("compare"), expected, name)
        call = self._calls.setdefault(name, new)
        if call != new:
            self.ambiguous_keys |= {call.key, new.key}
        return call

    def _on_opened(self, line: Line, me: int) -> None:
        calls = [self._call(command) for command in line["commands"]]
        self._batches[line["slot"], _hashable(line["value"])] = calls
        if not self._starts_empty and line["origin"] == "clients":
            self._new_batches[me, line["slot"], line["ballot"]] = calls
        for call in calls:
            call.is_proposed = True

    def _on_received(self, line: Line, me: int) -> None:
        for command in line["commands"]:
            cause = command.get("cause", "")
            self._merge(me, self._sent.pop(cause, ()))
            if cause in self._invoked:
                name = command["session"], command["number"]
                self._awaited[line["node"], name].append(self._invoked.pop(cause))
            call = self._call(command)
            if call.start is not None:
                # A retried command can take effect after any of its arrivals.
                call.start = tuple(map(min, call.start, self._clocks[me]))
            elif not call.is_proposed:
                call.start, call.events = self._clocks[me], (line_id(line),)

    def _on_answered(self, line: Line, me: int) -> None:
        clock = [*self._clocks[me], *[0] * (me + 1 - len(self._clocks[me]))]
        clock[me] += 1
        self._clocks[me] = tuple(clock)
        for result in line["results"]:
            name = result["session"], result["number"]
            # A retried call may receive the answer to an earlier call for the same command. So
            # only the first answer is certain to precede the client's next request.
            first = self._first_answers.get((me, name[0]))
            if first is None or first[0] != name[1]:
                first = self._first_answers[me, name[0]] = name[1], self._clocks[me]
            for operation in self._awaited.pop((line["node"], name), ()):
                self._replies[operation] = first[1]
            call = self._calls.get(name)
            if call is None or call.status or result["status"] == "superseded":
                continue
            if not self._starts_empty and _may_have_run_earlier(call, result, line["slot"]):
                # The command may have run before this log starts, so its result proves nothing.
                call.start = None
                continue
            call.end, call.status, call.found = (me, clock[me]), result["status"], result["found"]
            call.seen = _hashable(result.get("entry", {}).get("value"))
            call.position = min(call.position, (line["slot"], 2**63))
            call.events += (line_id(line),)

    def by_key(self) -> dict[str, list[Operation[_Call]]]:
        """Return each key's operations, without those that have neither a result nor an effect."""
        operations = defaultdict(list)
        for call in sorted(self._calls.values(), key=lambda one: one.position):
            has_result = call.status in ("ok", "mismatch")
            may_have_effect = not call.status and call.is_proposed and call.op != "get"
            if call.op in _OPS and (has_result or may_have_effect):
                is_read = call.op == "get" or call.status == "mismatch"
                # In a log that starts in the middle, a write may have first arrived earlier.
                start = call.start if has_result or self._starts_empty else None
                operations[call.key].append(Operation(call, start or (), call.end, is_read))
        return operations


def _may_have_run_earlier(call: _Call, result: Line, slot: int) -> bool:
    """Return whether an answered command may have run before a log that starts in the middle."""
    if result.get("repeated") or call.start is None:
        return True
    # The arrival of a write in a client's own session may be a retry. A node that lags answers it
    # when it applies the old slot, with a result that is not marked as repeated. Sessions that a
    # node lends have a slash in their name, and each of their commands arrives only once.
    return "/" not in result["session"] and slot not in call.new_slots


def _hashable(value: object) -> Hashable:
    """Return a value in one form, whether the event has it in full or as a digest."""
    if isinstance(value, str):
        value = logged_value(value)
    return (value["bytes"], value["sha256"]) if isinstance(value, dict) else value


def _after(state: Hashable, call: _Call) -> Hashable:
    """Return a key's value after a call, or ``ILLEGAL``. Revisions are left to rule L3."""
    if call.status and state == _ANYTHING:
        state = call.seen if call.seen is not None or not call.found else _ANYTHING
    if state != _ANYTHING:
        if call.status and (call.found != (state is not None) or call.seen not in (None, state)):
            return ILLEGAL
        matches = _matches(state, call)
        if matches is not None and matches == (call.status == "mismatch"):
            return ILLEGAL
    return state if call.op == "get" or call.status == "mismatch" else call.value


def _matches(state: Hashable, call: _Call) -> bool | None:
    """Return whether a command's comparison holds, or ``None`` if that depends on a revision."""
    if call.compare is None:
        return True
    if call.compare == "value":
        return state == call.expected
    if call.expected == 0 or state is None:
        return call.expected == 0 and state is None
    return None


def _conflict(key: str, finding: Finding[_Call], operations: list[Operation[_Call]]) -> Conflict:
    blocked = finding.blocked[0].call
    writes = [operation.call for operation in finding.order if not operation.is_read]
    # Show the write of the value that the blocked call found, and the last write before that call.
    sources = [o.call for o in operations if not o.is_read and o.call.value == blocked.seen]
    calls = [call for call in sources[:1] if blocked.seen is not None and call is not blocked]
    calls += [call for call in writes[-1:] if not any(call is one for one in calls)]
    sentence = f"No order of the operations on {show('value', key)} explains {_described(blocked)}."
    if writes:
        sentence += f" In the longest valid order, the last write is {_described(writes[-1])}."
    calls.append(blocked)
    described = tuple((_described(call), call.events) for call in calls)
    return Conflict(key, sentence, described, tuple(call.name for call in calls))


def _described(call: _Call) -> str:
    """Return a phrase such as ``the get at n1, which found 'apple'``."""
    text = f"the {call.op}" if call.value is None else f"the {call.op} of {_shown(call.value)}"
    if call.events:
        text += f" at {call.events[-1].partition('/')[0]}"
    if not call.status:
        return f"{text}, which got no reply"
    if call.seen is not None:
        return f"{text}, which found {_shown(call.seen)}"
    return f"{text}, which found {'a' if call.found else 'no'} value"


def _shown(value: Hashable) -> str:
    return show("value", {"bytes": value[0], "sha256": value[1]} if type(value) is tuple else value)
