"""The facts about a whole Multi-Paxos log that the projection of any slot needs."""

from collections.abc import Mapping
from functools import cached_property

from paxos.checker.history import order_of
from paxos.checker.multi.kinds import NO_PROMISE, ORIGINAL_DISK
from paxos.checker.order.keys import Key, key_at, parse_event_id
from paxos.events import Event
from paxos.events.multi.epochs import Epochs

Process = tuple[str, int]
"""A node and one of its incarnations."""


def process_of(event: Event) -> Process:
    """Return the process that wrote an event."""
    return event["node"], event["incarnation"]


class LogFacts:
    """Ballots, disks and the beginning of a log. Add all events before the first query.

    Args:
        begins: the incarnation and ``seq`` of each node's first event in the log.
        limits: the limits that the fuzzer has lowered for this cluster.
        has_past: whether the cluster is known to have had a history before the log.

    Attributes:
        starts: the ``node_started`` of each process.
        joined_late: the processes that were already running when the log began.
        has_past: whether a node may have voted or served clients before the log began.
        begun: (epoch, ballot) for each ballot whose phase 1 began in this log.
        proposing: (epoch, ballot) for each ballot that was used in phase 2.
    """

    def __init__(
        self,
        begins: dict[str, tuple[int, int]],
        limits: Mapping[str, int],
        *,
        has_past: bool = False,
    ) -> None:
        self._begins: dict[str, Key] = {node: key_at(*begin) for node, begin in begins.items()}
        self._first_processes = {(node, begin[0]) for node, begin in begins.items()}
        self.starts: dict[Process, Event] = {}
        self.limits = limits
        self.epochs = Epochs.from_limits(limits)
        self.joined_late = {(node, begin[0]) for node, begin in begins.items() if begin[1] > 1}
        self.has_past = has_past or bool(self.joined_late)
        self.begun: set[tuple[int, str]] = set()
        self.proposing: set[tuple[int, str]] = set()
        self._last_slots: dict[tuple[int, str], int] = {}
        self._disks_read: set[tuple[str, str | None]] = set()
        self._admitted: dict[int, dict[str, str]] = {0: {}}
        # The epochs in which each process has voted, as an ordered set.
        self._votes: dict[tuple[Process, int], None] = {}

    def add(self, event: Event, *, is_earlier: bool = False) -> None:
        """Take the next event of the merged log, or one that an earlier part passed on."""
        match event["event"]:
            case "multi_accept_sent" | "multi_accept_received":
                self.proposing.add((self.epochs.of(event["slot"]), event["ballot"]))
                self._reach(event["slot"], event["ballot"])
            case "multi_persisted" | "multi_accepted_sent":
                self._votes[process_of(event), self.epochs.of(event["slot"])] = None
            case "multi_prepare_sent" | "multi_prepare_received":
                self._reach(event["slot"], event["ballot"], last=0)
            case "multi_promise_sent" | "multi_promise_received":
                self._reach(event["slot"], event["ballot"], last=0)
                for pair in event["accepted"]:
                    self._reach(pair["slot"], pair["ballot"])
                if "to" in event:
                    self._votes[process_of(event), self.epochs.of(event["slot"])] = None
            case "multi_round_persisted":
                self.begun.add((self.epochs.of(event["slot"]), f"{event['round']}.{event['node']}"))
            case "node_started":
                self._add_start(event)
            case "multi_recovered":
                self._add_recovery(event, is_earlier=is_earlier)
            case "epoch_started" if isinstance(event["disks"], dict):
                self._admitted.setdefault(self.epochs.of(event["slot"]), event["disks"])

    def _reach(self, slot: int, ballot: str, last: int | None = None) -> None:
        key = self.epochs.of(slot), ballot
        self._last_slots[key] = max(self._last_slots.get(key, 0), slot if last is None else last)

    def _add_start(self, event: Event) -> None:
        process = process_of(event)
        self.starts[process] = event
        # A new disk is blank, but the node may have voted with the disk that it replaces.
        if process in self._first_processes and self._named_disk(process) != ORIGINAL_DISK:
            self.has_past = True

    def _add_recovery(self, event: Event, *, is_earlier: bool) -> None:
        disk = event["node"], self._named_disk(process_of(event))
        is_blank = not (event["slot"] or event["round"] or event["accepted"])
        is_first = not is_earlier and disk not in self._disks_read
        if is_first and not (is_blank and event["promised"] == NO_PROMISE):
            self.has_past = True
        self._disks_read.add(disk)
        for pair in event["accepted"]:
            self._reach(pair["slot"], pair["ballot"])
            self._votes[process_of(event), self.epochs.of(pair["slot"])] = None

    @cached_property
    def last_slots(self) -> dict[tuple[int, str], int]:
        """For each (epoch, ballot), the last slot with a proposal at that ballot or a lower one."""
        by_ballot = {}
        last = 0
        for key in sorted(self._last_slots, key=lambda key: (key[0], order_of(key[1]))):
            last = max(last, self._last_slots[key])
            by_ballot[key] = last
        return by_ballot

    def is_before_log(self, name: str) -> bool:
        """Return whether an event ID refers to an event from before the log began."""
        node, key = parse_event_id(name)
        return node not in self._begins or key < self._begins[node]

    def _named_disk(self, process: Process) -> str | None:
        start = self.starts.get(process)
        return None if start is None else str(start.get("disk", ORIGINAL_DISK))

    def voting_disk(self, node: str, epoch: int) -> str | None:
        """Return the only disk with which a node may vote in an epoch, if the log shows it."""
        if epoch in self._admitted:
            return str(self._admitted[epoch].get(node, ORIGINAL_DISK))
        return self._first_voters.get((node, epoch))

    @cached_property
    def _first_voters(self) -> dict[tuple[str, int], str]:
        """Each node's first disk to vote in each epoch. Used if the epoch began before the log."""
        disks: dict[tuple[str, int], str] = {}
        for process, epoch in self._votes:
            if (disk := self._named_disk(process)) is not None:
                disks.setdefault((process[0], epoch), disk)
        return disks

    @cached_property
    def _disks(self) -> dict[Process, str | None]:
        # A process whose start is not in the log is taken to have had the right to vote.
        disks = {process: self.voting_disk(process[0], epoch) for process, epoch in self._votes}
        return disks | {process: self._named_disk(process) for process in self.starts}

    def disk_of(self, process: Process) -> str | None:
        """Return the name of a process's disk, if the log shows it."""
        return self._disks.get(process)

    def may_vote(self, process: Process, epoch: int) -> bool:
        """Return false if the log shows that a process's disk has no vote in an epoch."""
        disk = self._disks.get(process)
        return disk is None or self.voting_disk(process[0], epoch) in {None, disk}
