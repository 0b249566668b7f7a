"""A user's state machine in place of the store's keys, with the same core and sessions.

In the log, a machine's commands are in a ``put`` (see ``packs``). So the core and the store need
no further operation. A machine's first checkpoint marks its records as a machine's.

A node checks each restore: the machine must then hold the snapshot that it was given. Equal states
may have different snapshots, so a difference alone proves nothing. A node stops only if a second
sign shows the mistake, and otherwise it warns. There are three such signs:

- the value that ``restore`` returned;
- a snapshot that is still the initial one, although commands had led to a larger one;
- at a start, the results of the commands after the checkpoint, if they differ from the results that
  the same commands had before. The chosen mark stores a checksum of those.

Other results alone prove nothing either, because the class may have been corrected meanwhile.
"""

import json
import logging
import zlib
from contextlib import suppress
from dataclasses import dataclass, replace
from types import CoroutineType
from typing import Any, ClassVar, Final, NamedTuple, Protocol, Self, cast

from paxos.multi.packs import unpack
from paxos.multi.requests import Reply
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
_FIX_THE_CODE: Final = "fix the machine's code on all nodes, and restart them from their records"
_RESTART: Final = "restart it from them. If the machine exits or calls its replica, fix that first"
_UNCERTAIN_RESTORE: Final = (
    "n%d may have lost its state: %s.restore %s. Unless you expect that, as with a timestamp in "
    "the snapshot or an older format, stop all nodes before their next checkpoint replaces the "
    "stored state, and test the class with paxos.multi.verify_machine"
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
    """A state machine failed, so its replica has stopped. The synced records are intact."""


def check_machine(machine: StateMachine) -> None:
    """Reject an object that lacks the methods of a state machine."""
    if isinstance(machine, type):
        raise ValueError(f"machine must be an instance: pass {machine.__name__}()")  # noqa: TRY004
    for method in ("apply", "snapshot", "restore"):
        if not callable(getattr(machine, method, None)):
            raise ValueError(f"the machine {type(machine).__name__} needs a method {method}")  # noqa: TRY004


class _RestoreProblem(NamedTuple):
    """A sign that a restore has failed, and whether it is certainly a mistake."""

    text: str
    is_certain: bool = False


@dataclass(slots=True)
class ResultChecksum:
    """A checksum of a machine's results since the last checkpoint.

    Attributes:
        uncertainty: the sign, if any, that the restored state differs from that checkpoint.
    """

    value: int = 0
    uncertainty: str = ""

    def add(self, results: tuple[bytes, ...]) -> None:
        """Include the results of one command of the log."""
        self.value = zlib.crc32(b"\n".join((*results, b"")), self.value)

    @property
    def to_store(self) -> int:
        """The checksum, or 0 for uncertain results, which could lock out a corrected class."""
        return 0 if self.uncertainty else self.value

    def proves_loss(self, stored: int) -> bool:
        """Return whether an uncertain restore was followed by other results than the stored ones."""
        return bool(self.uncertainty) and stored not in {0, self.value}


def _restore_problem(
    machine: Any, data: bytes, returned: object, initial: bytes | None
) -> _RestoreProblem | None:
    """Return the sign, if any, that a machine has not restored ``data``.

    Args:
        returned: the value that the machine's ``restore`` has just returned.
        initial: the machine's initial snapshot, unless ``data`` may be that state in an older format.
    """
    if isinstance(returned, CoroutineType):
        returned.close()  # Otherwise Python would warn that it was never awaited.
    snapshot = _try_snapshot(machine)
    if snapshot == data:
        return None
    if isinstance(returned, CoroutineType):
        return _RestoreProblem("is async, so it has not run", is_certain=True)
    if snapshot is None:
        return _RestoreProblem("returned, but snapshot then failed")
    # The order of a set or a timestamp changes a snapshot's bytes, but rarely its size.
    has_other_size = len(snapshot) != len(data)
    is_other_machine = type(returned) is type(machine) and returned is not machine
    if is_other_machine and _try_snapshot(returned) == data:
        return _RestoreProblem("returned a new machine instead of changing self", has_other_size)
    if snapshot == initial and len(data) > len(snapshot):
        text = f"got {len(data):,} bytes, but left the machine in its initial state"
        return _RestoreProblem(text, is_certain=True)
    if has_other_size:
        return _RestoreProblem(f"got {len(data):,} bytes, but snapshot then gave {len(snapshot):,}")
    return None


def _try_snapshot(machine: Any) -> bytes | None:
    """Return a snapshot, or ``None`` if that fails. The node does not need it, so it runs on."""
    with suppress(Exception):
        if isinstance(snapshot := machine.snapshot(), bytes):
            return snapshot
    return None


class GuardedMachine:
    """Calls a user's machine, and remembers a failure, which may leave its state half changed."""

    def __init__(self, machine: StateMachine, node: int, snapshot_limit_bytes: int) -> None:
        check_machine(machine)
        self._machine = machine
        self._node = node
        self._snapshot_limit_bytes = snapshot_limit_bytes
        # The method, its argument, what went wrong, and the remedy.
        self._failure: tuple[str, tuple[bytes, ...], str, str] | None = None
        self._has_warned = False
        self._initial = _try_snapshot(machine)
        self.results = ResultChecksum()

    def check(self) -> None:
        """Raise :class:`MachineError` unless every call so far has succeeded."""
        if self._failure:
            raise self._error()

    def restore(self, data: bytes, *, may_be_initial: bool = False) -> None:
        """Restore a snapshot. Stop if that has certainly failed, and warn once if it may have."""
        initial = None if may_be_initial else self._initial
        problem = _restore_problem(self._machine, data, self._invoke("restore", data), initial)
        if problem and problem.is_certain:
            self._failure = "restore", (data,), problem.text, _FIX_THE_CODE
            raise self._error()
        self._failure = None
        self.results = ResultChecksum(uncertainty=problem.text if problem else "")
        if problem and not self._has_warned:
            self._has_warned = True
            _log.warning(_UNCERTAIN_RESTORE, self._node, type(self._machine).__name__, problem.text)

    def check_replay(self, stored_checksum: int) -> None:
        """Raise :class:`MachineError` if the commands that a start has replayed show a lost state."""
        if self.results.proves_loss(stored_checksum):
            name = type(self._machine).__name__
            raise MachineError(
                f"node {self._node} has not started, because {name}.restore {self.results.uncertainty}, "
                "and the stored commands then gave other results than before. Its records are "
                f"intact: set the whole state in {name}.restore, test the class with "
                "paxos.multi.verify_machine, and start the node again"
            )

    def apply(self, commands: list[bytes]) -> tuple[bytes, ...]:
        """Apply commands in order, and return their results."""
        results = []
        for command in commands:
            result = self._invoke("apply", command)
            if not isinstance(result, bytes):
                raise self._wrong_type("apply", (command,), result)
            results.append(result)
        self._failure = None
        return tuple(results)

    def snapshot(self) -> bytes:
        """Return a snapshot that is within the limit."""
        result = self._invoke("snapshot")
        if not isinstance(result, bytes):
            raise self._wrong_type("snapshot", (), result)
        if len(result) > (limit := self._snapshot_limit_bytes):
            problem = f"returned {len(result):,} bytes, but the limit is {limit:,}"
            remedy = (
                f"restart all nodes with a higher snapshot_limit_bytes, such as {2 * len(result)}"
            )
            self._failure = "snapshot", (), problem, remedy
            raise self._error()
        self._failure = None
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
            f"node {self._node} has stopped, because {type(self._machine).__name__}.{method}"
            f"({arguments}) {problem}. Its records are intact: {remedy}"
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
            store._restored = snapshot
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
        return Reply(request, "unknown", reason=f"the session replied {result.status}")
    if result.outputs[index] is None:
        reason = (
            "the command was applied, but this node skipped it by a snapshot, which keeps no "
            f"result above {MAX_KEPT_RESULT_BYTES:,} bytes"
        )
        return Reply(request, "unknown", reason=reason)
    return Reply(request, "ok", result=result.outputs[index])
