"""A user's state machine in place of the store's keys, with the same core and sessions.

In the log, a machine's commands are in a ``put`` (see ``packs``). So the core and the store need
no further operation. A machine's first checkpoint marks its records as a machine's.
"""

import json
from typing import ClassVar, Final, Protocol, Self

from paxos.multi.packs import unpack
from paxos.multi.requests import Reply, refusal
from paxos.multi.restore_check import restore_problem, try_snapshot
from paxos.multi.snapshot_size import SnapshotSize, how_to_make_room
from paxos.multi_protocol.commands import CHANGES, Command, Result, Status
from paxos.multi_protocol.configuration import Configuration
from paxos.multi_protocol.data import to_json, unpacked
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import LIMITS, MAX_STORE_BYTES, Limits
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.storage import ForeignDirectory

MAX_KEPT_RESULT_BYTES: Final = 1024
"""The largest result that a session keeps, for a node that skips the command by a snapshot."""
MAX_SNAPSHOT_BYTES: Final = MAX_STORE_BYTES
_REFUSALS: Final = "docs/reference/library.md#when-a-node-refuses-its-machine"
_FIX_THE_CODE: Final = (
    "fix the machine's code without changing the effect of earlier commands, and start again with "
    "that code on all nodes"
)
_RESTART: Final = "start again with a new machine. If it exits or calls its replica, fix that first"
_KEEP_THE_STATE: Final = (
    "let restore keep all that snapshot writes, including empty parts such as a drained queue, and "
    "start again. If the class loses nothing, but has a new format or a timestamp in "
    f"its snapshot, see {_REFUSALS}"
)


class StateMachine(Protocol):
    """The methods that :class:`Replica` needs. Your class need not inherit from this one."""

    def apply(self, command: bytes, /) -> bytes:
        """Run a command deterministically, and return its result."""

    def snapshot(self) -> bytes:
        """Return the whole state within the snapshot limit, without changing it."""

    def restore(self, data: bytes, /) -> None:
        """Replace the whole state with a snapshot, which may be another node's."""


class MachineError(RuntimeError):
    """A state machine failed or was refused, so its replica has stopped. No stored data is lost."""


def check_machine(machine: StateMachine) -> None:
    """Reject an object that lacks the methods of a state machine."""
    if isinstance(machine, type):
        raise ValueError(f"machine must be an instance: pass {machine.__name__}()")  # noqa: TRY004
    for method in ("apply", "snapshot", "restore"):
        if not callable(getattr(machine, method, None)):
            raise ValueError(f"the machine {type(machine).__name__} needs a method {method}")  # noqa: TRY004


class GuardedMachine:
    """Calls a user's machine, and remembers a failure, which may leave its state half changed.

    Attributes:
        trusts_restore: whether the operator has overruled the signs of a wrong restore that a
            correct class can show too (see ``restore_check``).
    """

    def __init__(
        self,
        machine: StateMachine,
        node: int,
        snapshot_limit_bytes: int,
        *,
        trust_restore: bool = False,
    ) -> None:
        check_machine(machine)
        self._machine = machine
        self._node = node
        self.trusts_restore = trust_restore
        self.size = SnapshotSize(node, snapshot_limit_bytes)
        # The method, its argument, what went wrong, and the remedy.
        self._failure: tuple[str, tuple[bytes, ...], str, str] | None = None

    def check(self) -> None:
        """Raise :class:`MachineError` unless every call so far has succeeded."""
        if self._failure:
            raise self._error()

    def restore(self, data: bytes) -> None:
        """Restore a snapshot, and raise :class:`MachineError` if a part of it may be lost."""
        problem = restore_problem(self._machine, data, self._invoke("restore", data))
        if problem and (problem.is_certain or not self.trusts_restore):
            remedy = _FIX_THE_CODE if problem.is_certain else _KEEP_THE_STATE
            self._failure = "restore", (data,), problem.text, remedy
            raise self._error()
        self._failure = None
        self.size.on_restore(len(data))

    def apply(self, commands: list[bytes]) -> tuple[bytes, ...]:
        """Apply commands in order, and return their results."""
        results = []
        for command in commands:
            result = self._invoke("apply", command)
            if not isinstance(result, bytes):
                raise self._wrong_type("apply", (command,), result)
            results.append(result)
        self.size.on_commands(commands)
        if self.size.is_measurement_due:
            snapshot = try_snapshot(self._machine)
            self.size.on_snapshot(self.size.last_bytes if snapshot is None else len(snapshot))
        self._failure = None
        return tuple(results)

    def snapshot(self) -> bytes:
        """Return a snapshot that is within the limit."""
        result = self._invoke("snapshot")
        if not isinstance(result, bytes):
            raise self._wrong_type("snapshot", (), result)
        if len(result) > (limit := self.size.limit_bytes):
            problem = f"returned {len(result):,} bytes, but the limit is {limit:,}"
            self._failure = "snapshot", (), problem, how_to_make_room(len(result))
            raise self._error()
        self._failure = None
        self.size.on_snapshot(len(result))
        return result

    def _wrong_type(self, method: str, data: tuple[bytes, ...], result: object) -> MachineError:
        problem = f"returned {type(result).__name__} instead of bytes"
        self._failure = method, data, problem, _FIX_THE_CODE
        return self._error()

    def _invoke(self, method: str, *data: bytes) -> object:
        """Call a method. The machine counts as failed until the caller has checked the result."""
        # Set first, so that it also covers a KeyboardInterrupt and a call back into the replica.
        self._failure = method, data, "was interrupted, or called its replica", _RESTART
        try:
            return getattr(self._machine, method)(*data)
        except Exception as error:
            self._failure = method, data, f"raised {error!r:.200}", _FIX_THE_CODE
            raise self._error() from error

    def _error(self) -> MachineError:
        assert self._failure is not None, "only a failed call has an error"
        method, data, problem, remedy = self._failure
        arguments = "".join(f"{part[:60]!r}{'...' if part[60:] else ''}" for part in data)
        return MachineError(
            f"the state machine of node {self._node} failed: {type(self._machine).__name__}."
            f"{method}({arguments}) {problem}. The stored data is intact: {remedy}"
        )


class _MachineStore(Store):
    """A store that passes each new write to the machine. It has no keys or leases."""

    machine: ClassVar[GuardedMachine]
    _restored: bytes | None = None
    """The restored snapshot, until a command runs. A faulty restore must not spoil a checkpoint."""

    def run(self, command: Command) -> Result:
        if command.op == "admit" or command.op in CHANGES:
            return super().run(command)
        if earlier := self.earlier_result(command):
            return earlier
        self._restored = None
        outputs = self.machine.apply(unpack(command))
        kept = tuple([out if len(out) <= MAX_KEPT_RESULT_BYTES else None for out in outputs])
        remembered = Result(Status.OK, self.revision, outputs=kept)
        self.sessions[command.session] = command.number, remembered
        return Result(Status.OK, self.revision, outputs=outputs)

    def dump(self) -> str:
        sessions = {
            name: (number, *result.outputs)
            for name, (number, result) in sorted(self.sessions.items())
        }
        configuration = self.configuration
        voters = {"epoch": configuration.epoch, "disks": dict(sorted(configuration.disks.items()))}
        if configuration.addresses:
            voters["addresses"] = dict(sorted(configuration.addresses.items()))
        snapshot = self.machine.snapshot() if self._restored is None else self._restored
        fields = {"machine": snapshot, "sessions": sessions}
        origin = {"origin": self.origin} if self.origin else {}
        text = to_json(fields | (voters if configuration.epoch else {}) | origin)
        # The learner writes a large state less often.
        self.byte_count = len(text)
        return text

    @classmethod
    def load(cls, text: str, limits: Limits = LIMITS) -> Self:
        store = cls(limits)
        if text:
            data = json.loads(text)
            store.byte_count = len(text)
            store.configuration = Configuration.from_fields(data)
            store.origin = data.get("origin", "")
            snapshot = unpacked(data["machine"])
            cls.machine.restore(snapshot)
            store._restored = None if cls.machine.trusts_restore else snapshot
            for name, (number, *kept) in data["sessions"].items():
                outputs = tuple(map(unpacked, kept))
                result = Result(Status.OK, store.revision, repeated=True, outputs=outputs)
                store.sessions[name] = number, result
        return store


def machine_core_class(guarded: GuardedMachine) -> type[Replica]:
    """Return a core whose learner applies commands to this machine."""

    class BoundStore(_MachineStore):
        machine = guarded

    class MachineLearner(Learner):
        store_class: ClassVar[type[Store]] = BoundStore

    class MachineCore(Replica):
        learner_class: ClassVar[type[Learner]] = MachineLearner

    return MachineCore


def check_kind(stored: Checkpoint, *, has_machine: bool) -> None:
    """Reject a store's state for a machine, and the reverse. A new disk suits both."""
    if stored.has_machine and not has_machine:
        raise ForeignDirectory(
            "these are the records of a state machine, not of the key-value store; pass machine="
        )
    if has_machine and not stored.has_machine and stored != Checkpoint():
        raise ForeignDirectory(
            "these are the records of the key-value store, not of a state machine; leave out "
            "machine=, or create a new cluster with a fresh name and empty storage"
        )


def machine_reply(request: int, result: Result, index: int) -> Reply:
    """Return the reply to the submit at this index in its command, counted from 0."""
    if result.status is not Status.OK:
        return refusal(request, result)
    if result.outputs[index] is None:
        reason = (
            "the command was applied, but this node skipped it by a snapshot, which keeps no "
            f"result above {MAX_KEPT_RESULT_BYTES:,} bytes. To see its effect, submit a command "
            "that reads the state"
        )
        return Reply(request, "unknown", reason=reason)
    return Reply(request, "ok", result=result.outputs[index])
