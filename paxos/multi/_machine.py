"""A user's state machine in place of the store's keys, with the same core and sessions.

In the log, a machine's command is a ``put`` whose value is the command in Base64. So the core and
the store need no further operation. A machine's first checkpoint marks its records as a machine's.
"""

import json
from base64 import b64decode, b64encode
from typing import ClassVar, Final, Protocol, Self

from paxos._multi.commands import Command, Result, Status
from paxos._multi.data import MAX_VALUE_BYTES, to_json, unpacked
from paxos._multi.learner import Learner
from paxos._multi.limits import LIMITS, MAX_STORE_BYTES, Limits
from paxos._multi.records import Checkpoint
from paxos._multi.replica import Replica
from paxos._multi.store import Store
from paxos.multi._requests import Reply
from paxos.storage import ForeignDirectory

MAX_COMMAND_BYTES: Final = MAX_VALUE_BYTES * 3 // 4
MAX_RESULT_BYTES: Final = 1024
MAX_SNAPSHOT_BYTES: Final = MAX_STORE_BYTES


class StateMachine(Protocol):
    """The methods that :class:`Replica` needs. Your class need not inherit from this one."""

    def apply(self, command: bytes, /) -> bytes:
        """Run a command deterministically, and return a result of at most 1 KiB."""

    def snapshot(self) -> bytes:
        """Return the whole state in at most 8 MiB, without changing it."""

    def restore(self, data: bytes, /) -> None:
        """Replace the whole state with a snapshot, which may be another node's."""


class MachineError(RuntimeError):
    """A state machine failed, so its replica has stopped. The synced records are intact."""


class GuardedMachine:
    """Calls a user's machine, and remembers a failure, which may leave its state half changed."""

    def __init__(self, machine: StateMachine, node: int) -> None:
        if isinstance(machine, type):
            raise ValueError(f"machine must be an instance: pass {machine.__name__}()")  # noqa: TRY004
        for method in ("apply", "snapshot", "restore"):
            if not callable(getattr(machine, method, None)):
                raise ValueError(f"the machine {type(machine).__name__} needs a method {method}")  # noqa: TRY004
        self._machine, self._node = machine, node
        self._failure = ""

    def check(self) -> None:
        """Raise :class:`MachineError` unless every call so far has succeeded."""
        if self._failure:
            raise self._error()

    def call(self, method: str, *data: bytes) -> bytes:
        """Call one of the three methods, and check what it returns."""
        shown = "".join(f"{one[:60]!r}{'...' if one[60:] else ''}" for one in data)
        call = f"{type(self._machine).__name__}.{method}({shown})"
        # Set first, so that it also covers a KeyboardInterrupt and a call back into the replica.
        self._failure = f"{call} was interrupted, or called its replica"
        try:
            returned = getattr(self._machine, method)(*data)
        except Exception as error:
            self._failure = f"{call} raised {error!r:.200}"
            raise self._error() from error
        result = b"" if method == "restore" else returned
        if not isinstance(result, bytes):
            self._failure = f"{call} returned {type(result).__name__} instead of bytes"
        elif method == "snapshot" and len(result) > MAX_SNAPSHOT_BYTES:
            self._failure = (
                f"{call} returned {len(result):,} bytes, but the limit is {MAX_SNAPSHOT_BYTES:,}"
            )
        else:
            self._failure = ""
            return result
        raise self._error()

    def _error(self) -> MachineError:
        return MachineError(
            f"node {self._node} has stopped, because {self._failure}. Its records are intact: fix "
            "the machine's code on all nodes, and restart them from their records"
        )


class _MachineStore(Store):
    """A store that passes each new write to the machine. Only its sessions are in use."""

    machine: ClassVar[GuardedMachine]

    def _write(self, command: Command) -> Result:
        output = self.machine.call("apply", b64decode(str(command.value)))
        fits = len(output) <= MAX_RESULT_BYTES
        return Result(Status.OK, self.revision, output=output if fits else None)

    def dump(self) -> str:
        sessions = {name: (last[0], last[1].output) for name, last in sorted(self.sessions.items())}
        text = to_json({"machine": self.machine.call("snapshot"), "sessions": sessions})
        # The learner writes a large state less often.
        self.byte_count = len(text)
        return text

    @classmethod
    def load(cls, text: str, limits: Limits = LIMITS) -> Self:
        store = cls(limits)
        if text:
            data, store.byte_count = json.loads(text), len(text)
            cls.machine.call("restore", unpacked(data["machine"]))
            for name, (number, output) in data["sessions"].items():
                result = Result(Status.OK, store.revision, repeated=True, output=unpacked(output))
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


def machine_command(data: bytes) -> Command:
    """Return the core's command for a ``submit``, or raise ``ValueError``."""
    if not isinstance(data, bytes):
        raise ValueError(f"invalid submit: the command must be bytes, not {type(data).__name__}")  # noqa: TRY004
    if len(data) > MAX_COMMAND_BYTES:
        raise ValueError(
            f"invalid submit: the command has {len(data):,} bytes; "
            f"the limit is {MAX_COMMAND_BYTES:,}"
        )
    return Command("", 0, "put", "machine", b64encode(data).decode())


def machine_reply(request: int, result: Result) -> Reply:
    """Convert the result of a ``submit``."""
    if result.status is not Status.OK:
        return Reply(request, "unknown", reason=f"the session replied {result.status}")
    if result.output is None:
        reason = f"the command was applied, but its result exceeds {MAX_RESULT_BYTES:,} bytes"
        return Reply(request, "unknown", reason=reason)
    return Reply(request, "ok", result=result.output)
