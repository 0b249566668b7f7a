"""The search for an order of one key's operations, where the replicated log gives none.

Keys are independent, so each is checked by itself. The search compares values only. It is needed
for a log without the store's earlier state, and to explain a result that differs from the model's.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterator
from dataclasses import dataclass
from typing import Final

from paxos.checker.history import value_key
from paxos.checker.multi.calls import Call, CallLog, Content, name_of
from paxos.checker.multi.commands import KEY_WRITES
from paxos.checker.multi.labels import key_text
from paxos.checker.multi.linearizability import (
    ILLEGAL,
    Clock,
    Finding,
    Operation,
    Outcome,
    linearize,
)
from paxos.events.narration import show

SEARCHED: Final = KEY_WRITES | {"get"}
"""The operations that the search knows."""
ANYTHING: Final = ("anything",)
"""The value of a key in a log that starts in the middle, until an operation reveals it."""
_SPARE_STEP_COUNT: Final = 200_000
"""How many steps the search of one key may take, besides a few for each operation."""


@dataclass(frozen=True, slots=True)
class Step:
    """An operation as the search and the explanations see it.

    Attributes:
        status: that of its result; empty if it got none.
        seen: the key's value before the operation, if the result includes it.
        events: the IDs of its arrival and its answer, where the log has them.
    """

    session: str
    number: int
    op: str
    key: str
    value: Hashable
    compare: str | None
    expected: Hashable
    status: str = ""
    found: bool = False
    seen: Hashable = None
    events: tuple[str, ...] = ()

    @classmethod
    def proposed(cls, content: Content) -> Step:
        """Return the operation of a command that may have run, but got no answer."""
        return cls(*content[:7])

    @classmethod
    def answered(cls, call: Call) -> Step:
        """Return the operation of a call that got an answer."""
        assert call.result is not None, "the call must have a result"
        assert call.answer is not None, "the call must have an answer"
        result = call.result
        entry = call.result.get("entry")
        outcome = result["status"], result["found"], entry and value_key(entry["value"])
        events = call.arrival.id, call.answer.id
        return cls(*call.content[:7], *outcome, events)

    def __str__(self) -> str:
        """Return a phrase such as ``the get at n1, which found 'apple'``."""
        op = f"{show('op', self.op):.20}"
        text = f"the {op}" if self.value is None else f"the {op} of {shown(self.value)}"
        if not self.status:
            return f"{text}, which got no reply"
        text += f" at {self.events[-1].partition('/')[0]}"
        if self.op not in {*SEARCHED, "admit"}:
            return text
        if self.seen is not None:
            return f"{text}, which found {shown(self.seen)}"
        return f"{text}, which found {'a' if self.found else 'no'} value"


@dataclass(frozen=True, slots=True)
class Conflict:
    """Operations that no order explains.

    Attributes:
        sentence: the explanation, without a capital letter and a full stop.
        operations: the last one is the operation that cannot be placed.
        anomaly: the name of this kind of conflict, if it has one.
        also: the IDs of further events that show the conflict.
    """

    key: str
    sentence: str
    operations: tuple[Step, ...]
    anomaly: str = ""
    also: tuple[str, ...] = ()

    @property
    def events(self) -> tuple[str, ...]:
        """The IDs of all events that show the conflict."""
        operation_events = (event for operation in self.operations for event in operation.events)
        return tuple(dict.fromkeys([*operation_events, *self.also]))


def search(
    log: CallLog, keys: Collection[str], first_slot: int, initial: Callable[[str], Hashable]
) -> Iterator[Conflict | str]:
    """Yield each key's conflict, or the reason why the search could not decide.

    Args:
        log: the calls, with their positions in time.
        first_slot: the first slot to consider. Unless it is 0, the log starts in the middle.
        initial: returns a key's value before that slot, ``None`` or :data:`ANYTHING`.
    """
    for key, operations in sorted(_by_key(log, keys, first_slot).items()):
        if conflict := _unwritten_value(key, operations, initial(key)):
            yield conflict
            continue
        limit = _SPARE_STEP_COUNT + 10 * len(operations)
        finding = linearize(operations, initial(key), _after, limit)
        if finding.outcome is Outcome.UNKNOWN:
            reason = f"the search reached its limit of {limit:,} steps"
            yield f"the key {show('value', key)} was not checked: {reason}"
        elif finding.outcome is Outcome.VIOLATED:
            yield _conflict(key, finding, operations)


def _by_key(
    log: CallLog, keys: Collection[str], first_slot: int
) -> dict[str, list[Operation[Step]]]:
    """Return each key's operations, without those that have neither a result nor an effect."""
    # The retries of a write are one operation, from the first arrival to the first answer.
    groups: dict[Hashable, list[Call]] = defaultdict(list)
    for call in log.calls:
        if call.command["key"] in keys and call.command["op"] in SEARCHED:
            groups[call.content if call.may_be_retry else call].append(call)
    placed: list[tuple[int, Operation[Step]]] = []
    unanswered = {cmd: max(slots) for cmd, slots in log.proposed.items() if cmd.key in keys}
    starts: dict[Content, Clock] = {}
    for calls in groups.values():
        content = calls[0].content
        start = tuple(map(min, zip(*(call.arrival.start for call in calls), strict=False)))
        if first_slot and calls[0].may_be_retry:
            # In a log that starts in the middle, the write may have first arrived before the log.
            start = ()
        starts.setdefault(content, start)
        answered = [
            (call.answer, call)
            for call in calls
            if call.answer and call.result and call.result["status"] != "superseded"
            if not (first_slot and call.result.get("repeated"))
            if call.answer.header["slot"] >= first_slot
            and name_of(call.command) not in log.ambiguous
        ]
        if answered:
            answer, call = min(answered, key=lambda pair: pair[0].place)
            step = Step.answered(call)
            unanswered.pop(content, None)
            if step.status in {"ok", "mismatch"}:
                is_read = step.op == "get" or step.status == "mismatch"
                placed.append((answer.header["slot"], Operation(step, start, answer.end, is_read)))
    placed += [
        (slot, Operation(Step.proposed(content), starts.get(content, ()), None))
        for content, slot in unanswered.items()
        if slot >= first_slot
    ]
    operations = defaultdict(list)
    # The order of the slots tells the search what to try first.
    for _, operation in sorted(placed, key=lambda pair: pair[0]):
        operations[operation.call.key].append(operation)
    return operations


def _unwritten_value(
    key: str, operations: list[Operation[Step]], initial: Hashable
) -> Conflict | None:
    """Find an operation that returned a value that no client wrote. This needs no search."""
    written = {None, initial, *(op.call.value for op in operations if not op.is_read)}
    for step in (operation.call for operation in operations if initial != ANYTHING):
        if step.seen not in written:
            node = step.events[-1].partition("/")[0]
            observation = f"{node} returned {shown(step.seen)} for {key_text(key)}"
            return Conflict(
                key, f"{observation}, but no write of that value ran", (step,), "invented value"
            )
    return None


def _after(state: Hashable, call: Step) -> Hashable:
    """Return a key's value after a call, or ``ILLEGAL``. Revisions are left to rule L3."""
    if call.status and state == ANYTHING:
        state = call.seen if call.seen is not None or not call.found else ANYTHING
    if state != ANYTHING:
        if call.status and (call.found != (state is not None) or call.seen not in (None, state)):
            return ILLEGAL
        matches = _matches(state, call)
        if matches is not None and matches == (call.status == "mismatch"):
            return ILLEGAL
    return state if call.op == "get" or call.status == "mismatch" else call.value


def _matches(state: Hashable, call: Step) -> bool | None:
    """Return whether a command's comparison holds, or ``None`` if that depends on a revision."""
    if call.compare is None:
        return True
    if call.compare == "value":
        return state == call.expected
    if call.expected == 0 or state is None:
        return call.expected == 0 and state is None
    return None


def _conflict(key: str, finding: Finding[Step], operations: list[Operation[Step]]) -> Conflict:
    blocked = finding.blocked[0].call
    writes = [operation.call for operation in finding.order if not operation.is_read]
    # Show the write of the value that the blocked call found, and the last write before that call.
    sources = [o.call for o in operations if not o.is_read and o.call.value == blocked.seen]
    steps = [step for step in sources[:1] if blocked.seen is not None and step is not blocked]
    steps += [step for step in writes[-1:] if not any(step is listed for listed in steps)]
    sentence = f"no order of the operations on {show('value', key)} explains {blocked}"
    if writes:
        sentence += f". In the longest valid order, the last write is {writes[-1]}"
    return Conflict(key, sentence, (*steps, blocked))


def shown(value: Hashable) -> str:
    """Format a value in the form of ``value_key``."""
    return show("value", {"bytes": value[0], "sha256": value[1]} if type(value) is tuple else value)
