"""What happened in each instance, derived from the lines: the rules' only input.

*Chosen* is computed here, from what acceptors did (their replies and their
disks), never from what a learner says.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from typing import Final, final

from paxos.checker.gaps import ALL_RULES as ALL_RULES  # noqa: PLC0414 - it was released here
from paxos.checker.gaps import Doubt, Gaps, NodeLog
from paxos.checker.log import ORCHESTRATOR, Log
from paxos.checker.order import START, Order, key_of, named
from paxos.checker.table import Bookends
from paxos.events import Line, ballot_key, logged_value, show
from paxos.events.lines import LONG_VALUE_BYTES
from paxos.events.rules import OWN_CLASSES
from paxos.events.witnessed import PLAYED

BallotKey = tuple[int, int]
ValueKey = str | tuple[int, str]
Pair = tuple[BallotKey, ValueKey]
"""A ballot and a value, in a form that can be compared."""

_ACCEPTOR: Final = frozenset(
    {"prepare_received", "accept_received", "promise_sent", "accepted_sent", "nack_sent"}
)
_PROPOSER: Final = frozenset({"prepare_sent", "promise_received", "accept_sent", "nack_received"})
_OF_THE_DISK: Final = frozenset(
    {"node_started", "node_ready", "state_recovered", "state_persisted"}
)
_LEARNT: Final = frozenset({"value_learned", "propose_answered", "propose_completed"})
_WISHES: Final = frozenset({"propose_received", "propose_invoked"})
_SURELY_SHORT: Final = LONG_VALUE_BYTES // 4
"""So many characters are no long value, whichever they are."""
_FIRST_GUEST: Final = 101
_HEARSAY: Final = frozenset({"accepted_received", "learn_received"})


@lru_cache(maxsize=1 << 16)
def order_of(ballot: str) -> BallotKey:
    """A ballot in the form by which ballots are ordered."""
    return ballot_key(ballot)


def is_guest(ballot: BallotKey) -> bool:
    """Whether a ballot is a guest's."""
    return ballot[1] >= _FIRST_GUEST


def value_key(value: str | Line) -> ValueKey:
    """A value in the form by which values are compared: long ones by their digest."""
    if isinstance(value, str):
        if len(value) <= _SURELY_SHORT:
            return value
        logged = logged_value(value)
        if isinstance(logged, str):
            return logged
        value = logged
    return value["bytes"], value["sha256"]


def pair_of(proposal: Line) -> Pair:
    """The pair that a line, or a field of one, with ``ballot`` and ``value`` is about."""
    return order_of(proposal["ballot"]), value_key(proposal["value"])


def ballot_name(ballot: BallotKey) -> str:
    """A ballot as lines spell it."""
    round_, node = ballot
    return f"{round_}.g{node - 100}" if node > 100 else f"{round_}.n{node}"


def shown_value(value: ValueKey) -> str | Line:
    """A value as lines spell it."""
    return value if isinstance(value, str) else {"bytes": value[0], "sha256": value[1]}


def quoted(value: str | Line) -> str:
    """A value as it stands in a sentence."""
    return show("value", value)


@final
@dataclass(frozen=True, slots=True)
class Durable:
    """What a line proves to be on an acceptor's disk.

    Attributes:
        line: a ``state_persisted`` or ``state_recovered``; a ``node_ready``
            that closes the list of what was recovered; the runner's
            ``disk_read``.
        promised, accepted: the acceptor's state; the pair is ``None`` for none.
    """

    line: Line
    promised: str
    accepted: Line | None

    @property
    def is_recovery(self) -> bool:
        """Whether this is what came back, and not what was put there."""
        return bool(self.line["event"] != "state_persisted")


@dataclass(frozen=True, slots=True)
class Chosen:
    """A quorum of distinct acceptors has accepted one pair.

    Attributes:
        ballot, value: the pair, as in the log.
        acceptances: the first line by which each acceptor of the quorum had
            accepted it, in merged order; the last is the moment of choice.
    """

    ballot: str
    value: str | Line
    acceptances: dict[str, Line]

    @property
    def moment(self) -> Line:
        """The line with which the quorum was complete."""
        return list(self.acceptances.values())[-1]


@dataclass
class InstanceHistory:
    """One instance: what each role of each node did, in its order.

    Attributes:
        acceptors: requests received, replies sent, and what was on disk.
        proposers: requests sent, promises and refusals received.
        learned: lines that state a value as learned, or tell it to a client.
        passed: the lines by which nodes without a vote passed them on.
        accept_requests: every ``accept_received``, with the acceptor that received it.
        hearsay_without_cause: whether some learner heard from a stranger.
    """

    number: int
    acceptors: dict[str, list[Line | Durable]] = field(default_factory=dict)
    proposers: dict[str, list[Line]] = field(default_factory=dict)
    learned: list[Line] = field(default_factory=list)
    wishes: list[Line] = field(default_factory=list)
    accept_requests: list[tuple[str, Line]] = field(default_factory=list)
    hearsay_without_cause: bool = False
    line_count: int = 0
    acceptances: dict[Pair, dict[str, Line]] = field(default_factory=dict)
    chosen: list[Chosen] = field(default_factory=list)
    passed: list[Line] = field(default_factory=list)

    @cached_property
    def client_values(self) -> set[ValueKey]:
        """What clients wished for; a guest is its own client. Asked once all is filled."""
        values = {value_key(line["value"]) for line in self.wishes}
        for _, line in self.accept_requests:
            if is_guest(order_of(line["ballot"])):
                values.add(value_key(line["value"]))
        return values

    @cached_property
    def asked_to_accept(self) -> set[str]:
        """The acceptors that received a request to accept."""
        return {node for node, _ in self.accept_requests}


class History:
    """A run as the rules see it.

    Attributes:
        members, voteless, nodes, doubts, silent, witnessed: as :class:`Gaps` finds them.
        quorum: how many members it takes, or 0 when they are not known.
        instances: those that are judged, by number.
    """

    def __init__(self, log: Log, *, silence_hides: bool = False) -> None:
        self.log: Final = log
        self.run: Final = log.run
        self.order: Final = Order(log.lines)
        self._gaps = gaps = Gaps(log, self.order, silence_hides=silence_hides)
        self.members: Final = gaps.members
        self.voteless: Final = gaps.voteless
        self.nodes: Final = gaps.nodes
        self.doubts: list[Doubt] = gaps.doubts
        self.silent: Final = gaps.silent
        self.witnessed: Final = gaps.witnessed
        self.quorum: Final = len(self.members) // 2 + 1 if self.members else 0
        self.instances: dict[int, InstanceHistory] = {}
        self._fill()
        for instance in self.instances.values():
            self._find_acceptances(instance)
            self._find_chosen(instance)

    @property
    def told(self) -> Bookends | None:
        """What the log says of itself, where no file says it."""
        return None if self.run is None else self.run.told

    @cached_property
    def held_to_the_paper(self) -> frozenset[str]:
        """The nodes whose acceptors are not the lab's: strangers' programs, and their classes."""
        is_own = (self.run is not None and self.run.variant == OWN_CLASSES) or any(
            line.get("variant") == OWN_CLASSES
            for line in self.order.of_events("node_started", "run_started")
        )
        return frozenset(self.nodes if is_own else self.witnessed)

    @cached_property
    def all_whole(self) -> bool:
        """Whether no member's log lacks a line: only then does absence prove anything."""
        return bool(self.members) and all(self.nodes[node].is_whole for node in self.members)

    def is_whole_until(self, line: Line) -> bool:
        """Whether nothing of its writer's log is missing before a line."""
        own = self.nodes[line["node"]]
        return not own.gaps or own.is_whole_until(key_of(line))

    def votes_at(self, node: str, step: Line | Durable) -> bool:
        """Whether a node still has its vote at one of its steps. No later start gives it back."""
        if node not in self.voteless:
            return True
        since, line = self.voteless[node], step.line if type(step) is Durable else step
        at = line["incarnation_read" if line["event"] == "disk_read" else "incarnation"]
        return since is not None and at < since["incarnation"]

    @cached_property
    def is_fresh(self) -> bool:
        """Whether no node had heard of the run's instances when its piece of the log began."""
        return any(
            line["event"] == "run_started" and line.get("fresh", False)
            for line in self.log.lines.get(ORCHESTRATOR, ())
        )

    @cached_property
    def tells_requests(self) -> bool:
        """Whether its nodes log what they are asked: another program's may not."""
        return any(
            type(step) is not Durable and step["event"].endswith("_received")
            for instance in self.instances.values()
            for steps in instance.acceptors.values()
            for step in steps
        )

    @cached_property
    def asks_inside(self) -> set[tuple[str, str]]:
        """Each stranger's node with each event by which it asked others, and never itself."""
        ways = {
            (line["node"], line["event"], line["to"])
            for node, role in self.witnessed.items()
            if role != PLAYED
            for line in self.log.lines[node]
            if line["event"] in {"prepare_sent", "accept_sent"}
        }
        return {(node, event) for node, event, _ in ways if (node, event, node) not in ways}

    def had_nothing_before(self, node: str, line: Line) -> bool:
        """Whether all that a node's disk holds at a line came about in this log, or is listed in it.

        So it is on fresh instances, and behind the first start of a log that begins
        with one: what the node brought along it said there.
        """
        if self.is_fresh:
            return True
        spans = self.log.spans.get(node, {})
        if not spans or spans[min(spans)].numbers[0] != 1:
            return False
        return line["event"] in {"state_persisted", "disk_read"} or line["incarnation"] > min(spans)

    def was_seen_by_runner(self, line: Line) -> bool:
        """Whether a line stands within the end of its node's log that the runner named, if any."""
        return self._gaps.was_seen_by_runner(line)

    def lost_before(self, line: Line) -> str | None:
        """A node of whose lines this one follows from some that its log no longer holds.

        Where a run goes on while its ends are named, one node is seen for longer than
        another. What it then has heard of, and by which way, cannot be seen.
        """
        for node, own in self.nodes.items():
            if self.order.reach(line, node) > own.ends_at > START:
                return node
        return None

    def may_hide_before(self, node: str, line: Line) -> bool:
        """Whether a node may have done something before a line, behind the end that was named.

        Not if it had heard of that line by then: for messages without causes, as guests' are.
        """
        own = self.nodes[node]
        known = self.order.reach_from(node, own.ends_at, line["node"])
        return own.last_named is not None and known < key_of(line)

    def find(self, name: str) -> Line | None:
        """A used line by its name."""
        node, key = named(name)
        lines = self.log.lines.get(node, [])
        at = bisect_left(lines, key, key=key_of)
        return lines[at] if at < len(lines) and key_of(lines[at]) == key else None

    def causes_of(self, received: Iterable[Line]) -> Iterator[Line]:
        """The lines that sent what was received, as far as they are there."""
        for line in received:
            sent = self.find(line["cause"]) if "cause" in line else None
            if sent is not None:
                yield sent

    # --- what happened in each instance -------------------------------------------------

    def _instance(self, number: int) -> InstanceHistory:
        found = self.instances.get(number)
        if found is None:
            found = self.instances[number] = InstanceHistory(number)
        return found

    def _fill(self) -> None:
        # The reader leaves out the lines of instances that are not to be judged.
        for number in self.run.instances.values() if self.run is not None else ():
            self._instance(number)
        for node, own in self.nodes.items():
            self._fill_from(node, own)
        for line in self.log.lines.get(ORCHESTRATOR, []):
            if line["event"] == "disk_read":
                self._take_disk_read(line)
            elif "instance" in line:
                self._take(line)
        for instance in self.instances.values():
            # Merged order: what a sentence calls the first is the first.
            instance.learned.sort(key=self.order.place)
            instance.wishes.sort(key=self.order.place)
        self.instances = dict(sorted(self.instances.items()))

    def _fill_from(self, node: str, own: NodeLog) -> None:
        met: set[int] = set()
        recovered: set[int] = set()
        for line in own.lines:
            event = line["event"]
            if event not in _OF_THE_DISK:
                if "instance" in line:
                    met.add(line["instance"])
                    self._take(line)
            elif event == "node_started":
                recovered.clear()
            elif event == "node_ready":
                # Only a list without a missing line says what is not in it.
                absent = met - recovered if own.is_whole_until(key_of(line)) else set()
                for number in sorted(absent):
                    self._take_durable(node, number, Durable(line, "0.n0", None))
            elif event == "state_recovered":
                recovered.add(line["instance"])
                met.add(line["instance"])
                self._take_durable(
                    node, line["instance"], Durable(line, line["promised"], line["accepted"])
                )
                if line["learned"] is not None:
                    self._instance(line["instance"]).learned.append(line)
            elif event == "state_persisted":
                met.add(line["instance"])
                self._take_durable(
                    node,
                    line["instance"],
                    Durable(line, line.get("promised", "0.n0"), line.get("accepted")),
                )

    def _take(self, line: Line) -> None:
        instance = self.instances.get(line["instance"]) or self._instance(line["instance"])
        node, event = line["node"], line["event"]
        instance.line_count += 1
        if event in _ACCEPTOR:
            instance.acceptors.setdefault(node, []).append(line)
            if event == "accept_received":
                instance.accept_requests.append((node, line))
        elif event in _PROPOSER:
            instance.proposers.setdefault(node, []).append(line)
        elif event in _LEARNT:
            instance.learned.append(line)
        elif event in _WISHES:
            instance.wishes.append(line)
        elif event == "wish_passed":
            instance.passed.append(line)
        elif event in _HEARSAY and "cause" not in line:
            instance.hearsay_without_cause = True

    def _take_durable(self, node: str, number: int, durable: Durable) -> None:
        instance = self._instance(number)
        # A line that says it only by its silence is of no instance.
        instance.line_count += "instance" in durable.line
        instance.acceptors.setdefault(node, []).append(durable)

    def _take_disk_read(self, line: Line) -> None:
        """What was found on the disk of a node that is down, put where it belongs.

        A node that came back has told the same itself; reading is not syncing,
        so what was only seen in between binds nobody. As an acceptor, one that
        came back without a vote has stayed down.
        """
        node = line["of"]
        if node not in self.nodes:
            return
        later = [one for one in self.log.spans.get(node, {}) if one > line["incarnation_read"]]
        since = self.voteless.get(node)
        if later and (since is None or min(later) != since["incarnation"]):
            return
        listed = {item["instance"]: item for item in line["instances"]}
        for number in list(self.instances):
            item = listed.get(number)
            steps = self.instances[number].acceptors.get(node)
            if item is None and not steps:
                continue
            promised, accepted = (
                ("0.n0", None) if item is None else (item["promised"], item["accepted"])
            )
            self._take_durable(node, number, Durable(line, promised, accepted))
            if later and steps:
                steps.sort(key=lambda step: not self.votes_at(node, step))

    def _find_acceptances(self, instance: InstanceHistory) -> None:
        for node, steps in instance.acceptors.items():
            for step in steps:
                if type(step) is Durable:
                    if step.accepted is None:
                        continue
                    pair, line = pair_of(step.accepted), step.line
                elif step["event"] == "accepted_sent":
                    pair, line = pair_of(step), step
                else:
                    continue
                instance.acceptances.setdefault(pair, {}).setdefault(node, line)

    def _find_chosen(self, instance: InstanceHistory) -> None:
        if not self.quorum:
            return
        for (ballot, value), by_node in instance.acceptances.items():
            lines = [(node, line) for node, line in by_node.items() if node in self.members]
            if len(lines) < self.quorum:
                continue
            lines.sort(key=lambda item: self.order.place(item[1]))
            instance.chosen.append(
                Chosen(ballot_name(ballot), shown_value(value), dict(lines[: self.quorum]))
            )
        instance.chosen.sort(key=lambda chosen: self.order.place(chosen.moment))
