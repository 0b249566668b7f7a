"""The interface between the step runner and a backend.

Every backend has a clock, a log, processes and clients. Control over links, nodes, disks and
message delivery is optional, and a script that needs a missing capability is rejected before its
first step. A backend performs and confirms an action or raises one of its errors. The runner tracks,
logs and undoes faults. Nodes are identified by their log names (``n1``).
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any, Final, NamedTuple, Protocol

from paxos.events import Event
from paxos.runner.errors import NotPossible
from paxos.runner.multi.interfaces import MultiInterfaces
from paxos.runner.outcomes import ClientAnswer, Exit
from paxos.scenario import IndexedEvents
from paxos.scenario import model as do
from paxos.scenario.multi.actions import (
    Applied,
    ChangeVoters,
    NewDisk,
    Replace,
    Request,
    RestoreDisk,
    Retry,
    Workload,
)
from paxos.worlds import WorldName

MS: Final = 1_000_000
SECOND: Final = 1_000_000_000
KILLED: Final = 137
REFUSED: Final = 3

Way = tuple[str, str]
"""A (sender, receiver) pair. For an undirected link, the lower node comes first."""


class Position(NamedTuple):
    """A place in a node's log. An infinite ``seq`` is the end of an incarnation that has exited."""

    incarnation: int
    seq: float

    @classmethod
    def of(cls, event: Event) -> Position:
        """Return the place of an event."""
        return cls(event["incarnation"], event["seq"])


class Links(Protocol):
    """Control over the network. Removing a cut or a rule can be retried after a failure."""

    def cut(self, name: str, pairs: Sequence[Way]) -> None:
        """Cut links in both directions."""

    def remove_cut(self, name: str, pairs: Sequence[Way]) -> list[Way]:
        """Remove a cut, and return the directions in which a probe must now succeed."""

    def probe(self, ways: Sequence[Way], *, answered: bool) -> int:
        """Confirm that these directions are open or blocked. Return the number probed."""

    def set_rule(self, rule: do.GateRule) -> int:
        """Activate a rule, and return the number of message filters that confirmed it."""

    def end_rule(self, rule: do.GateRule) -> int:
        """Remove a rule, release its held messages, and return their number."""

    def release(self, release: do.Release) -> int:
        """Release the oldest matching held messages, and return their number."""


class Control(Protocol):
    """Commands that only Paxos Lab's own nodes support."""

    def configure(self, changes: Mapping[str, Any]) -> None:
        """Change the settings of the run's instances, also for nodes that restart later."""

    def set_next_round(self, choice: do.NextRound) -> None:
        """Set the round of a running node's next ballot."""

    def arm(self, failpoint: do.Failpoint) -> None:
        """Arm a failpoint to fire once."""

    def disarm(self, node: str) -> bool:
        """Disarm a node's failpoints, and return whether the node confirmed that.

        If it did not, a failpoint may have fired, and the caller must wait for the node to exit.
        """


class Disks(Protocol):
    """Access to disks that use Paxos Lab's storage format."""

    def inject_disk_fault(self, fault: do.DiskFault) -> str:
        """Inject a disk fault. Return its evidence, or an empty string for the default text."""

    def refusal(self, node: str, limit_s: float) -> Exit | None:
        """Start a node that should reject its disk. Return its exit, or ``None`` if it serves."""


class ManualControl(Protocol):
    """Manual delivery of messages and firing of timers."""

    def deliver(self, deliver: do.Deliver, limit_s: float) -> None:
        """Deliver the oldest matching message, and wait until the receiver has handled it."""

    def fire(self, fire: do.Fire, limit_s: float) -> None:
        """Fire a timer, and wait until its node has handled it."""

    def settle(self, node: str, limit_s: float) -> None:
        """Wait until a node has carried out all pending effects or has exited."""


class Backend(ABC):
    """A cluster for the duration of one run.

    Attributes:
        name: the world in which the nodes run.
        instances: the instance number for each of the script's instance names.
        absent: the members that take no part in the run.
        errors: the exception types for a failed action. The runner raises the first type itself.
        self_exit_fault: a node may exit by itself, for example after a disk error. When such a node is
            restarted, the ``fault_undone`` event has this fault name.
        answering: a lock that is held while a client's reply is recorded.
        multi: the interfaces for Multi-Paxos, or ``None`` if the nodes run single-decree Paxos.
    """

    name: WorldName
    members: tuple[str, ...]
    instances: Mapping[str, int]
    absent: tuple[str, ...] = ()
    errors: tuple[type[Exception], ...] = (NotPossible,)
    self_exit_fault = "disk_fault"
    answering: AbstractContextManager[object] = nullcontext()
    multi: MultiInterfaces | None = None

    # --- clock and log ------------------------------------------------------------

    @abstractmethod
    def now_ns(self) -> int:
        """Return the monotonic time."""

    def deadline(self, limit_s: float) -> int:
        """Return the time ``limit_s`` seconds from now."""
        return self.now_ns() + round(limit_s * SECOND)

    def took_ms(self, began_ns: int) -> int:
        """Return the milliseconds that applying or undoing a fault took."""
        return round((self.now_ns() - began_ns) / MS)

    def tick(self) -> None:  # noqa: B027 - most clocks go by themselves
        """Advance the clock slightly, so the runner's next event sorts after those it has seen."""

    def begin_step(self) -> None:
        """Advance the clock before a step."""
        self.tick()

    @abstractmethod
    def write(self, event: str, **fields: Any) -> str:
        """Log a runner event and return its ID."""

    @abstractmethod
    def events(self) -> IndexedEvents:
        """Return the events so far that concern the run's instances, in searchable form."""

    @abstractmethod
    def logs(self) -> dict[str, list[Event]]:
        """Return all events of the run so far, grouped by the node that logged them."""

    def positions(self) -> dict[str, Position]:
        """Return how far each node has written its log."""
        logs = self.logs()
        return {node: Position.of(logs[node][-1]) for node in self.members if logs.get(node)}

    def line_count(self, *, include_runner: bool) -> int:
        """Return the number of events in the run. ``include_runner`` includes the runner's own."""
        return sum(
            len(events)
            for writer, events in self.logs().items()
            if include_runner or writer in self.members
        )

    @abstractmethod
    def until_events(self, seen: Callable[[IndexedEvents], bool], until_ns: int) -> bool:
        """Wait until ``seen`` is true of the events. Return whether that happened in time."""

    @abstractmethod
    def until(self, done: Callable[[], bool], until_ns: int) -> bool:
        """Wait for a condition on client replies. Return whether it became true in time."""

    def wait_for_progress(self, until_ns: int) -> bool:
        """Wait for any progress. Return whether there was some in time."""
        count = len(self.events().all)
        return self.until_events(lambda events: len(events.all) > count, until_ns)

    def undisturbed(self) -> AbstractContextManager[None]:
        """Return a context in which interrupts are deferred."""
        return nullcontext()

    # --- processes and clients ----------------------------------------------------

    @property
    def outlives_run(self) -> bool:
        """Whether the cluster keeps running, so that killed nodes must be restarted at the end."""
        return False

    def together(self, nodes: Sequence[str]) -> Iterable[Sequence[str]]:
        """Split nodes into the batches in which a command is applied and logged."""
        return [nodes]

    @abstractmethod
    def mechanism(self, fault: str) -> str:
        """Return how this backend implements a process fault, a disk fault or a ``cut``."""

    @abstractmethod
    def condition(self, node: str) -> str:
        """Return ``running``, ``paused`` or ``down``."""

    @abstractmethod
    def end(self, verb: str, nodes: Sequence[str]) -> list[Exit]:
        """End processes by ``kill``, ``stop`` or ``power_loss``."""

    @abstractmethod
    def start(self, nodes: Sequence[str]) -> Sequence[int | Exit]:
        """Start nodes under the active rules. Return each one's incarnation, or its exit."""

    @abstractmethod
    def pause(self, nodes: Sequence[str]) -> list[str]:
        """Freeze nodes. Return evidence for each, or an empty string if none is needed."""

    @abstractmethod
    def resume(self, nodes: Sequence[str], on_resumed: Callable[[str, str], None]) -> None:
        """Resume nodes, and call ``on_resumed`` with each node and its evidence once confirmed."""

    @abstractmethod
    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        """Wait for a process to exit on its own. Return ``None`` if it does not."""

    def evidence(self, verb: str, exit_: Exit) -> str:
        """Return the evidence that a process exited. Stored scenarios may match this text."""
        reason = "power loss" if exit_.lost_power else exit_.reason
        if verb == "stop" and exit_.code == 0:
            reason = "it was asked to stop"
        return f"exit code {exit_.code} ({reason})"

    def complaint(self, node: str) -> str:  # noqa: ARG002
        """Return the last error output of a node that has exited."""
        return ""

    @abstractmethod
    def ask(self, proposal: do.Propose, cause: str, answer: Callable[[ClientAnswer], None]) -> None:
        """Send the proposal logged as event ``cause``. Only the first ``answer`` call counts."""

    # --- optional parts -----------------------------------------------------------

    @property
    def manual(self) -> bool:
        """Whether messages and timers wait for manual delivery."""
        return False

    @property
    def links(self) -> Links:
        """The interface for cuts and message filter rules."""
        raise self._lacks("inject network faults")

    @property
    def control(self) -> Control:
        """The interface for settings and failpoints."""
        raise self._lacks("give its nodes settings or failpoints")

    @property
    def disks(self) -> Disks:
        """The interface for disk faults, including power loss."""
        raise self._lacks("inject disk faults")

    @property
    def manual_control(self) -> ManualControl:
        """The interface for manual delivery."""
        raise self._lacks("deliver messages or fire timers manually")

    def check(self, action: do.Action) -> None:
        """Raise ``NotPossible`` if this backend does not support the action."""
        _part: object
        match action:
            case Request() | Retry() | Workload() | Applied() | ChangeVoters() if (
                self.multi is None
            ):
                raise NotPossible("this step needs Multi-Paxos; the nodes run single-decree Paxos")
            case Replace() | NewDisk() | RestoreDisk() if self.multi is None:
                raise self._lacks("replace a disk in this cluster")
            case do.Cut() | do.GateRule() | do.Release():
                _part = self.links
            case do.Configure() | do.Failpoint() | do.NextRound():
                _part = self.control
            case do.DiskFault() | do.Refuses() | do.Command("power_loss"):
                _part = self.disks
            case do.Deliver() | do.Fire():
                _part = self.manual_control
            case _:
                pass

    def _lacks(self, capability: str) -> NotPossible:
        return NotPossible(
            f"the world {self.name!r} cannot {capability}; run this in another world"
        )


def both_ways(pairs: Iterable[Way]) -> list[Way]:
    """Return both directions of each link."""
    return [way for low, high in pairs for way in ((low, high), (high, low))]
