"""A user's state machine in place of the store's keys, with the same core and sessions.

In the log, a machine's commands are in a ``put`` (see ``packs``). So the core and the store need
no further operation. A machine's first checkpoint marks its records as a machine's.
"""

import json
import logging
from dataclasses import replace
from typing import ClassVar, Final, Protocol, Self, cast

from paxos.multi.packs import unpack
from paxos.multi.requests import Reply, refusal
from paxos.multi.restore_check import Finding, ResultChecksum, restore_problem, try_snapshot
from paxos.multi.snapshot_size import SnapshotSize, how_to_make_room
from paxos.multi_protocol.commands import CHANGES, Command, Result, Status
from paxos.multi_protocol.configuration import Configuration
from paxos.multi_protocol.data import to_json, unpacked
from paxos.multi_protocol.effects import Effect, Persist
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import LIMITS, MAX_STORE_BYTES, Limits
from paxos.multi_protocol.marker import ChosenMarkTracker
from paxos.multi_protocol.records import Checkpoint, MarkedRecord
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.storage import ForeignDirectory

_log: Final = logging.getLogger("paxos.multi")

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
    "let restore set the whole state, including empty parts such as a drained queue, and start "
    f"again. If the stored state is in fact equal to the initial one, see {_REFUSALS}"
)
_OTHER_RESULTS: Final = (
    "the state machine of node %d was refused: %s.restore %s, and the stored commands then gave "
    "other results than before. Either restore loses a part of the state, or the class has changed "
    "since those commands ran. The stored data is intact: test the class with "
    "paxos.multi.verify_machine. If that fails, correct the class, and start again. If the new "
    "results are right, save the data with backup_directory(..., trust_restore=True), and restore "
    f"that file to a new cluster; see {_REFUSALS}"
)
_UNCERTAIN_RESTORE: Final = (
    "n%d may have lost its state: %s.restore %s. Unless you expect that, as with a timestamp in "
    "the snapshot or an older format, stop all nodes before their next checkpoint replaces the "
    "stored state. Test the class with paxos.multi.verify_machine, correct what that finds, and "
    "start the nodes again"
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
        self._has_warned = False
        self._initial = try_snapshot(machine)
        self.results = ResultChecksum()

    def check(self) -> None:
        """Raise :class:`MachineError` unless every call so far has succeeded."""
        if self._failure:
            raise self._error()

    def restore(self, data: bytes, *, may_be_initial: bool = False) -> None:
        """Restore a snapshot. Stop on two signs of a lost state, and warn once on a single one."""
        initial = None if may_be_initial else self._initial
        problem = restore_problem(self._machine, data, self._invoke("restore", data), initial)
        if problem and self.trusts_restore and problem.finding is not Finding.MISTAKE:
            problem = None
        if problem and problem.finding is not Finding.UNCERTAIN:
            remedy = _FIX_THE_CODE if problem.finding is Finding.MISTAKE else _KEEP_THE_STATE
            self._failure = "restore", (data,), problem.text, remedy
            raise self._error()
        self._failure = None
        self.size.on_restore(len(data))
        self.results = ResultChecksum(uncertainty=problem.text if problem else "")
        if problem and not self._has_warned:
            self._has_warned = True
            _log.warning(_UNCERTAIN_RESTORE, self._node, type(self._machine).__name__, problem.text)

    def check_replay(self, stored_checksum: int) -> None:
        """Raise :class:`MachineError` if the commands that a start has replayed show a lost state."""
        if self.results.suggests_loss(stored_checksum):
            name = type(self._machine).__name__
            raise MachineError(_OTHER_RESULTS % (self._node, name, self.results.uncertainty))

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
        self.machine.results.add(outputs)
        kept = tuple([out if len(out) <= MAX_KEPT_RESULT_BYTES else None for out in outputs])
        remembered = Result(Status.OK, self.revision, outputs=kept)
        self.sessions[command.session] = command.number, remembered
        return Result(Status.OK, self.revision, outputs=outputs)

    def on_checkpoint(self) -> None:
        """Start a new checksum. A snapshot of the machine's own state also ends any uncertainty."""
        if self._restored is None:
            self.machine.results = ResultChecksum()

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
            # Each command leaves a session, but a backup has none.
            cls.machine.restore(snapshot, may_be_initial=not (data["sessions"] or store.origin))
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

    class MachineMarker(ChosenMarkTracker):
        def with_mark(self, effect: Effect) -> Effect:
            match marked := super().with_mark(effect):
                case Persist(MarkedRecord() as record) if marked is not effect:
                    mark = replace(record.chosen, checksum=guarded.results.to_store)
                    return Persist(replace(record, chosen=mark))
                case _:
                    return marked

    class MachineCore(Replica):
        learner_class: ClassVar[type[Learner]] = MachineLearner
        marker_class: ClassVar[type[ChosenMarkTracker]] = MachineMarker

        def write_checkpoint(self) -> None:
            super().write_checkpoint()
            cast("BoundStore", self.learner.store).on_checkpoint()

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
