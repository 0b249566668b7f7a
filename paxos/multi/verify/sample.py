"""A sample of commands, and the situations in which a machine must give it the same results.

Results are compared. Equal states may have different snapshots, as with a set, so a snapshot fails
only if it would stop a node.
Only one machine is in use at a time, as in a node's process.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from types import CoroutineType
from typing import Any, Final

from paxos.multi.machine import StateMachine, check_machine
from paxos.multi.restore_check import restore_problem

Factory = Callable[[], StateMachine]

_NOT_DETERMINISTIC: Final = (
    "apply uses randomness or the clock, or the machines share state, such as a class attribute"
)
_SNAPSHOT_CHANGES_STATE: Final = "snapshot changes the state"
_UNREADABLE: Final = "it cannot read what snapshot wrote"
_STATE_IS_LOST: Final = (
    "snapshot leaves out a part of the state, restore does not assign all of it to self, or the "
    "encoding changes it, as JSON does with integer keys and tuples"
)
_STATE_IS_KEPT: Final = (
    "restore adds to the old state or keeps a part of it, such as a cache, instead of replacing it"
)
_LOOKS_LOST: Final = (
    "restore loses a part of the state, or drops empty parts such as a drained queue, or the snapshot "
    "has a timestamp or a compressed set. A node cannot tell these apart, so let restore keep all that "
    "snapshot writes, and let snapshot write only the state"
)


@dataclass(slots=True)
class Sample:
    """Commands, with the results and snapshots of a machine that has applied them in order.

    Attributes:
        restore_point_count: the most points at which a snapshot is taken and restored.
        snapshots: the snapshots at some points, by the number of commands that were applied before.
    """

    factory: Factory
    commands: Sequence[bytes]
    restore_point_count: int = 100
    results: list[bytes] = field(default_factory=list)
    snapshots: dict[int, bytes] = field(default_factory=dict)

    def record_results(self) -> None:
        """Apply the commands to a first machine, and keep its results."""
        machine = self.factory()
        check_machine(machine)
        cause = "apply raises or returns no bytes for some commands; return each error as a result"
        self.results = [
            _call(machine, "apply", [command], f"as command {number}", cause)
            for number, command in enumerate(self.commands, start=1)
        ]

    def check_in_this_process(self) -> None:
        """Run the checks in the order that finds the most specific cause first."""
        self.check_new_machine("on a second machine", _NOT_DETERMINISTIC)
        self._record_snapshots()
        self.check_restarts()
        self._check_catch_ups()
        self._check_later_snapshots()
        self.check_that_nodes_start()

    def shows_state(self) -> bool:
        """Return whether some result depends on an earlier command."""
        for command, result in zip(self.commands, self.results, strict=True):
            try:
                if self.factory().apply(command) != result:
                    return True
            except Exception:  # The command needs an earlier one, so it does depend on the state.
                return True
        return False

    def _record_snapshots(self) -> None:
        """Take snapshots between the commands, and check that they change no result."""
        machine = self.factory()
        count = len(self.commands)
        interval = -(-count // self.restore_point_count)
        for point in range(count):
            if point % interval == 0:
                self.snapshots[point] = _snapshot(machine, f"after {_commands(point)}")
            self._expect(machine, point, point + 1, "after a snapshot", _SNAPSHOT_CHANGES_STATE)

    def check_new_machine(self, situation: str, cause: str) -> None:
        """Check the results of a machine that applies all commands."""
        self._expect(self.factory(), 0, len(self.commands), situation, cause)

    def check_restarts(self, place: str = "", cause: str = _STATE_IS_LOST) -> None:
        """Check the results of a new machine after each snapshot, as at a node that restarts."""
        for point, snapshot in self.snapshots.items():
            situation = f"after a new machine{place} restored the state after {_commands(point)}"
            self._check_restore(self.factory(), snapshot, point, situation, cause)

    def _check_catch_ups(self) -> None:
        """Check the results of a used machine after each snapshot, as at a node that was behind."""
        for point, snapshot in self.snapshots.items():
            for applied_count in sorted({point // 2, max(0, point - 1)} - {0}):
                situation = (
                    f"after a machine that had applied {_commands(applied_count)} restored the "
                    f"state after {_commands(point)}"
                )
                machine = self._used_machine(applied_count)
                self._check_restore(machine, snapshot, point, situation, _STATE_IS_KEPT)

    def _check_later_snapshots(self) -> None:
        """Check the snapshot of a machine that has itself restored one, as at a second restart."""
        cause = "restore leaves a state that snapshot cannot save, or snapshot returns an old copy"
        for point, snapshot in self.snapshots.items():
            machine = self._used_machine(point // 2)
            situation = f"after the state after {_commands(point)} was restored and saved again"
            _call(machine, "restore", [snapshot], situation, cause)
            second = _snapshot(machine, "after a restore")
            self._check_restore(self.factory(), second, point, situation, cause)

    def check_that_nodes_start(self) -> None:
        """Apply a node's own check to each restore, because it can fail although no result differs."""
        for point, snapshot in self.snapshots.items():
            when = f"for the state after {_commands(point)}"
            # A node that restarts has a new machine, and one that catches up has a used one.
            for applied_count in sorted({0, point // 2}):
                machine = self._used_machine(applied_count) if applied_count else self.factory()
                returned = _call(machine, "restore", [snapshot], when, _UNREADABLE)
                if problem := restore_problem(machine, snapshot, returned):
                    cause = _STATE_IS_KEPT if applied_count else _LOOKS_LOST
                    raise AssertionError(
                        f"{_call_text(machine, 'restore', [snapshot])} {problem.text}. So a node "
                        f"would refuse the state after {_commands(point)}.\n"
                        f"Likely cause: {_STATE_IS_LOST if problem.is_certain else cause}."
                    )

    def _used_machine(self, applied_count: int) -> StateMachine:
        machine = self.factory()
        self._expect(machine, 0, applied_count, "on a further machine", _NOT_DETERMINISTIC)
        _snapshot(machine, f"after {_commands(applied_count)}")
        return machine

    def _check_restore(
        self, machine: StateMachine, snapshot: bytes, point: int, situation: str, cause: str
    ) -> None:
        when = f"for the state after {_commands(point)}"
        returned = _call(machine, "restore", [snapshot], when, _UNREADABLE)
        if isinstance(returned, CoroutineType):
            cause = "restore is async, so it does not run"
        elif returned is not None and returned is not machine:
            cause = f"restore returns the state instead of assigning it to self. Otherwise, {cause}"
        self._expect(machine, point, len(self.commands), situation, cause)

    def _expect(
        self, machine: StateMachine, start: int, end: int, situation: str, cause: str
    ) -> None:
        for index in range(start, end):
            command = self.commands[index]
            when = f"as command {index + 1}, {situation}"
            result = _call(machine, "apply", [command], when, cause)
            if result != self.results[index]:
                raise AssertionError(
                    f"{_call_text(machine, 'apply', [command])} gave another result {when}.\n"
                    f"  At first: {self.results[index]!r:.300}\n"
                    f"  Now:      {result!r:.300}\n"
                    f"Likely cause: {cause}."
                )


def _snapshot(machine: StateMachine, when: str) -> bytes:
    snapshot: bytes = _call(
        machine, "snapshot", [], when, "it does not encode every state as bytes"
    )
    return snapshot


def _call(machine: StateMachine, method: str, data: list[bytes], when: str, cause: str) -> Any:
    """Call a method, and raise ``AssertionError`` for anything that would stop a node."""
    try:
        returned = getattr(machine, method)(*data)
    except Exception as error:
        raise AssertionError(
            f"{_call_text(machine, method, data)} raised {error!r:.200} {when}.\n"
            f"Likely cause: {cause}."
        ) from error
    if isinstance(returned, CoroutineType):
        returned.close()  # Otherwise Python would warn that it was never awaited.
    if method == "restore" or isinstance(returned, bytes):
        return returned
    raise AssertionError(
        f"{_call_text(machine, method, data)} returned {type(returned).__name__} instead of bytes "
        f"{when}.\nLikely cause: the method is async, or lacks a return or a call of encode()."
    )


def _call_text(machine: StateMachine, method: str, data: list[bytes]) -> str:
    arguments = "".join(f"{part[:60]!r}{'...' if part[60:] else ''}" for part in data)
    return f"{type(machine).__name__}.{method}({arguments})"


def _commands(count: int) -> str:
    return "1 command" if count == 1 else f"{count} commands"
