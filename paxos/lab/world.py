"""The port: what the lab needs of a world.

Every world has a clock, a log, processes and clients. Links, control, disks and a hand are
parts that it may lack: a script that needs one is refused before its first step. A world acts
and confirms, or raises one of its errors; what is in force, how it is told and when it is undone
is the lab's business. Nodes go by their names in the log (``n1``).
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from typing import Any, Final, Protocol

from paxos.events import Line
from paxos.lab.errors import NotPossible
from paxos.scenario import Lines
from paxos.scenario import model as do

MS: Final = 1_000_000
SECOND: Final = 1_000_000_000
KILLED: Final = 137
REFUSED: Final = 3

Way = tuple[str, str]
"""From one node to another; as a pair, the two ends of a link, lower node first."""


@dataclass(frozen=True, slots=True)
class Exit:
    """How a process ended: 137 is SIGKILL, as shells and Docker count."""

    code: int
    reason: str
    lost_power: bool = False


@dataclass(frozen=True, slots=True)
class ClientAnswer:
    """How a client's operation ended.

    Attributes:
        outcome: ``ok``, ``failed`` (it never will be chosen) or ``unknown``.
        value: the chosen value, if one is known.
        yours: whether it is the client's own.
        reason: a sentence, for those that are not ok.
    """

    outcome: str
    value: str | None = None
    yours: bool = False
    reason: str = ""


class Links(Protocol):
    """What lies between the nodes. To end a cut or a rule may be tried again if it broke off."""

    def cut(self, name: str, pairs: Sequence[Way]) -> None:
        """Cut links, both ways."""

    def mend(self, name: str, pairs: Sequence[Way]) -> list[Way]:
        """End a cut; those of its ways over which a probe must pass now."""

    def probe(self, ways: Sequence[Way], *, answered: bool) -> int:
        """Confirm that these ways carry, or do not; how many could be asked."""

    def set_rule(self, rule: do.GateRule) -> int:
        """Put a rule in force; how many gates confirm it."""

    def end_rule(self, rule: do.GateRule) -> int:
        """End a rule and let go what it holds; how many messages that were."""

    def release(self, release: do.Release) -> int:
        """Let the first of the held messages that fit go on; how many there were."""


class Control(Protocol):
    """What only a node that is made for the lab can be told."""

    def configure(self, changes: Mapping[str, Any]) -> None:
        """Change settings of the run's instances, also for nodes that come back later."""

    def arm(self, failpoint: do.Failpoint) -> None:
        """Arm a failpoint, for once."""

    def disarm(self, node: str) -> bool:
        """Disarm a node's failpoints; ``False`` if its end is to be waited for instead."""


class Disks(Protocol):
    """Disks whose format the lab knows."""

    def hurt(self, fault: do.DiskFault) -> str:
        """Let a disk do what disks do; what shows it, unless the fault says it all."""

    def refusal(self, node: str, limit_s: float) -> Exit | None:
        """Start a node that is to refuse its disk; how it ended, if it did."""


class Hand(Protocol):
    """Messages and timers that wait until they are handed over."""

    def deliver(self, deliver: do.Deliver, limit_s: float) -> None:
        """Give the oldest message that fits to its addressee, and let that settle."""

    def fire(self, fire: do.Fire, limit_s: float) -> None:
        """Let a timer run out, and its node settle."""

    def settle(self, node: str, limit_s: float) -> None:
        """Wait until a node has carried out all effects, or has ended."""


class World(ABC):
    """A cluster for the time of one run.

    Attributes:
        instances: the script's names of instances, and their numbers.
        absent: the members that take no part in the run.
        errors: by which it says that something was not done; the lab raises the first, too.
        own_end: the fault that a start undoes where the node had ended by its own decision.
        answering: is held while a client's answer is noted.
    """

    name: str
    members: tuple[str, ...]
    instances: Mapping[str, int]
    absent: tuple[str, ...] = ()
    errors: tuple[type[Exception], ...] = (NotPossible,)
    own_end = "disk_fault"
    answering: AbstractContextManager[object] = nullcontext()

    # --- clock and log ------------------------------------------------------------

    @abstractmethod
    def now_ns(self) -> int:
        """The time, which never goes back."""

    def deadline(self, limit_s: float) -> int:
        """The time so many seconds from now."""
        return self.now_ns() + round(limit_s * SECOND)

    def took_ms(self, began_ns: int) -> int:
        """How long it took to apply or undo a fault."""
        return round((self.now_ns() - began_ns) / MS)

    def tick(self) -> None:  # noqa: B027 - most clocks go by themselves
        """Let a moment pass: what the lab says comes after what it saw."""

    def begin_step(self) -> None:
        """Let the moment pass that lies before every step."""
        self.tick()

    @abstractmethod
    def write(self, event: str, **fields: Any) -> str:
        """Write a line of the lab's; its name."""

    @abstractmethod
    def lines(self) -> Lines:
        """The lines so far that concern the run's instances, to be searched."""

    @abstractmethod
    def logs(self) -> dict[str, list[Line]]:
        """All lines of the run so far, by who wrote them."""

    def line_count(self, *, of_lab: bool) -> int:
        """How many lines the run has, with or without those of the lab."""
        return sum(len(own) for who, own in self.logs().items() if of_lab or who in self.members)

    @abstractmethod
    def until_lines(self, seen: Callable[[Lines], bool], until_ns: int) -> bool:
        """Wait until the lines show something; whether they did in time."""

    @abstractmethod
    def until(self, done: Callable[[], bool], until_ns: int) -> bool:
        """Wait for something that answers to clients bring about; whether it came in time."""

    def go_on(self, until_ns: int) -> bool:
        """Wait for whatever happens next; whether anything did in time."""
        count = len(self.lines().all)
        return self.until_lines(lambda lines: len(lines.all) > count, until_ns)

    def undisturbed(self) -> AbstractContextManager[None]:
        """Within it, an interrupt waits."""
        return nullcontext()

    # --- processes and clients ----------------------------------------------------

    @property
    def outlives_run(self) -> bool:
        """Whether it runs on, so that what was killed must be started in the end."""
        return False

    def together(self, nodes: Sequence[str]) -> Iterable[Sequence[str]]:
        """The groups in which a command is done to several nodes, and told."""
        return [nodes]

    @abstractmethod
    def mechanism(self, fault: str) -> str:
        """What makes a fault here: that of a process or a disk by its verb, or a ``cut``."""

    @abstractmethod
    def condition(self, node: str) -> str:
        """``running``, ``paused`` or ``down``."""

    @abstractmethod
    def end(self, verb: str, nodes: Sequence[str]) -> list[Exit]:
        """End processes by ``kill``, ``stop`` or ``power_loss``."""

    @abstractmethod
    def start(self, nodes: Sequence[str]) -> Sequence[int | Exit]:
        """Start nodes under the rules in force; as which incarnation each serves, or its end."""

    @abstractmethod
    def pause(self, nodes: Sequence[str]) -> list[str]:
        """Let nodes stand still; what proves it of each, if it takes a proof."""

    @abstractmethod
    def resume(self, nodes: Sequence[str], tell: Callable[[str, str], None]) -> None:
        """End a pause, and tell each node with its proof as soon as that is certain."""

    @abstractmethod
    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        """Wait until a process has ended by itself; ``None`` when it did not."""

    def evidence(self, verb: str, exit_: Exit) -> str:
        """What shows that a process was ended. Stored scenarios may wait for these words."""
        reason = "power loss" if exit_.lost_power else exit_.reason
        if verb == "stop" and exit_.code == 0:
            reason = "it was asked to stop"
        return f"exit code {exit_.code} ({reason})"

    def complaint(self, node: str) -> str:  # noqa: ARG002
        """The last words of a node that has ended."""
        return ""

    @abstractmethod
    def ask(self, wish: do.Propose, cause: str, answer: Callable[[ClientAnswer], None]) -> None:
        """Bring a node the wish that the line ``cause`` announced; the first answer counts."""

    # --- what a world may lack ----------------------------------------------------

    @property
    def manual(self) -> bool:
        """Whether every message and every timer waits for the hand."""
        return False

    @property
    def links(self) -> Links:
        """For cuts and rules."""
        raise self._lacks("get between its nodes")

    @property
    def control(self) -> Control:
        """For settings and failpoints."""
        raise self._lacks("give its nodes settings or failpoints")

    @property
    def disks(self) -> Disks:
        """For faults of disks, a power loss among them."""
        raise self._lacks("reach its nodes' disks")

    @property
    def hand(self) -> Hand:
        """For messages and timers, one at a time."""
        raise self._lacks("hand over messages and timers")

    def check(self, action: do.Action) -> None:
        """Raise ``NotPossible`` if this world can never do that."""
        _part: object
        match action:
            case do.Cut() | do.GateRule() | do.Release():
                _part = self.links
            case do.Configure() | do.Failpoint():
                _part = self.control
            case do.DiskFault() | do.Refuses() | do.Command("power_loss"):
                _part = self.disks
            case do.Deliver() | do.Fire():
                _part = self.hand
            case _:
                pass

    def _lacks(self, what: str) -> NotPossible:
        return NotPossible(f"the world {self.name!r} cannot {what}: play this on another one")


def both_ways(pairs: Iterable[Way]) -> list[Way]:
    """There and back over each link."""
    return [way for low, high in pairs for way in ((low, high), (high, low))]
