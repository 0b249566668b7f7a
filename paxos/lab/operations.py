"""What clients of a run asked for, and what they were told."""

from collections.abc import Collection
from dataclasses import dataclass
from functools import partial
from typing import Any

from paxos.events import logged_value
from paxos.lab.world import MS, ClientAnswer, World
from paxos.scenario.model import Propose


@dataclass(slots=True, eq=False)
class Operation:
    """One client operation.

    Attributes:
        number: counts the operations of a run, from 1.
        name: the scenario's word for it.
        ended_ns: when it ended; ``None`` while it waits.
        outcome: ``ok``, ``failed`` or ``unknown``; empty while it waits.
        told: the chosen value, if the client was told one.
        yours: whether that is the client's own.
        reason: why, if there is something to say.
    """

    number: int
    name: str
    node: str
    instance: int
    value: str
    invoked_ns: int
    ended_ns: int | None = None
    outcome: str = ""
    told: str | None = None
    yours: bool = False
    reason: str = ""

    @property
    def latency_ms(self) -> float | None:
        """From the call to its answer; ``None`` while it waits."""
        return None if self.ended_ns is None else (self.ended_ns - self.invoked_ns) / MS


class Operations:
    """Begins client operations, and records both their ends."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.all: list[Operation] = []

    def begin(self, wish: Propose) -> Operation:
        """Ask a node to have a value chosen, without waiting for its answer."""
        world = self._world
        number, instance = len(self.all) + 1, world.instances[wish.instance]
        operation = Operation(number, wish.name, wish.at, instance, wish.value, world.now_ns())
        self.all.append(operation)
        value = logged_value(wish.value)
        cause = world.write(
            "propose_invoked", instance=instance, operation=number, to=wish.at, value=value
        )
        world.ask(wish, cause, partial(self._end, operation))
        return operation

    def named(self, name: str) -> Operation:
        """The operation of a name that the script gave."""
        return next(one for one in self.all if one.name == name)

    def await_all(self, names: Collection[str], limit_s: float) -> list[Operation]:
        """Wait until the operations of these names have ended; those that have not in time."""
        named = [one for one in self.all if one.name in names]
        self.wait(named, self._world.deadline(limit_s))
        return [one for one in named if not one.outcome]

    def wait(self, operations: Collection[Operation], until_ns: int) -> None:
        """Wait until these have ended, or the time is up."""
        self._world.until(lambda: all(one.outcome for one in operations), until_ns)

    def give_up(self) -> None:
        """Record what still waits as unknown: the run ends before its answer."""
        answer = ClientAnswer("unknown", reason="the run ended before the answer")
        with self._world.answering:
            for operation in self.all:
                self._end(operation, answer)

    def _end(self, operation: Operation, answer: ClientAnswer) -> None:
        if operation.outcome:
            return
        operation.ended_ns = self._world.now_ns()
        operation.outcome, operation.told = answer.outcome, answer.value
        operation.yours, operation.reason = answer.yours, answer.reason
        self._world.write(
            "propose_completed",
            instance=operation.instance,
            operation=operation.number,
            outcome=answer.outcome,
            value=None if answer.value is None else logged_value(answer.value),
            yours=answer.yours,
            reason=answer.reason,
        )

    def history(self) -> list[dict[str, Any]]:
        """The lines of ``history.jsonl``: each operation as invoked, then as it ended."""
        entries = []
        for one in self.all:
            entries.append(_entry(one, "invoked", one.invoked_ns, to=one.node, value=one.value))
            if one.ended_ns is not None:
                answer = {"value": one.told, "yours": one.yours, "reason": one.reason}
                entries.append(_entry(one, one.outcome, one.ended_ns, **answer))
        return sorted(entries, key=lambda entry: (entry["at_ns"], entry["operation"]))


def _entry(one: Operation, kind: str, at_ns: int, **more: object) -> dict[str, Any]:
    head = {"operation": one.number, "name": one.name, "type": kind, "at_ns": at_ns}
    return {**head, "instance": one.instance, **more}
