"""Detection of missing events, from a log's manifest and from references between its events.

A rule may conclude that something did not happen only where no event can be missing.
A *gap* is a place in a node's log where events are missing. The *manifest* says which events a
complete log must contain (:mod:`paxos.checker.manifest`).

All rules are unknown if a member's log is absent, has a gap or ends early, if the files contradict
each other about IDs or the cluster, if the run has not ended, or if no event belongs to a checked
instance (except in a later part of a live run). These cases make only some rules unknown:

- A node was killed, and neither restarted nor had its disk read: R6, agreement and validity, and R5
  and R7 if its acceptance is needed.
- An event may depend on events after the recorded end of another log: R4, R5 or validity.
- The members are not listed: R4, R5, agreement and validity.
- A guest's value is chosen: validity.

Without a manifest, each node's log must begin with its first event ever. A killed incarnation
counts as complete if the node restarts. An incarnation without events is assumed to have done
nothing, unless a violation would depend on that.
"""

from bisect import insort
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from paxos.checker.log import ORCHESTRATOR, Log, Span
from paxos.checker.order.happened_before import Order
from paxos.checker.order.keys import (
    START,
    Key,
    event_id_at,
    incarnation_of,
    key_at,
    key_of,
    parse_event_id,
)
from paxos.checker.run_description import Piece
from paxos.events import Event, event_id_of
from paxos.events.quorums import UNKNOWN_SIZES, recorded_sizes
from paxos.events.rules import RULEBOOK
from paxos.events.witnessed import witnessed

# Every node plays every role, so a missing event may affect any rule.
ALL_RULES: Final = tuple(RULEBOOK)
_OPEN_END_RULES: Final = tuple(name for name, rule in RULEBOOK.items() if rule.needs_last_batch)
_QUORUM_RULES: Final = tuple(name for name, rule in RULEBOOK.items() if rule.needs_members)

_STOPPING_FAULTS: Final = frozenset({"kill", "power_loss", "stop"})
_CRASH_EVENTS: Final = frozenset({"failpoint_hit", "power_lost"})


@dataclass(frozen=True, slots=True)
class Uncertainty:
    """A reason why some rules cannot be fully checked."""

    rules: tuple[str, ...]
    reason: str
    node: str | None = None
    instance: int | None = None


@dataclass(slots=True)
class NodeLog:
    """One node's events, and the gaps in them.

    Attributes:
        events: the events that rules use, in order.
        gaps: (position, reason) for each place where events are missing, in order.
        open_end: a message if it is unknown whether the node's last writes reached its disk.
        ends_at: the position of the node's last event.
        recorded_end: the position of the node's last event that the orchestrator saw, called the
            *recorded end*. Events after it need not be consistent with the other logs.
    """

    events: list[Event] = field(default_factory=list)
    gaps: list[tuple[Key, str]] = field(default_factory=list)
    open_end: str | None = None
    ends_at: Key = START
    recorded_end: Key | None = None

    @property
    def is_complete(self) -> bool:
        """Whether no event is missing."""
        return not self.gaps

    def is_complete_until(self, key: Key) -> bool:
        """Return whether no event is missing before this position."""
        return not self.gaps or key < self.gaps[0][0]


class Gaps:
    """The nodes of a log, and the gaps in each node's events.

    Attributes:
        members: the acceptors; empty if neither an event nor ``run.json`` lists them.
        quorums: the quorum sizes of phase 1 and phase 2; ``None`` for majorities, and zeros if
            the log has invalid or contradictory ones.
        nodes: every writer except the orchestrator, including members without events.
        witnessed: the role of each node whose events were recorded from network traffic.
        silent: (node, position, reason) for each skipped incarnation. Such an incarnation lies
            between two others, has no event, and no event refers to it. A process that exits
            before its first event has done nothing, so a skipped incarnation counts as a gap
            only if ``silence_is_gap`` is true.
    """

    def __init__(self, log: Log, order: Order, *, silence_is_gap: bool = False) -> None:
        self._log = log
        self._order = order
        self._manifest = log.manifest
        self._silence_hides = silence_is_gap
        self.silent: list[tuple[str, Key, str]] = []
        self.uncertainties: list[Uncertainty] = []
        self.witnessed: Final = witnessed(order.of_event("node_started"))
        self.members: Final = self._find_members()
        self.quorums: Final = self._find_quorums()
        self.nodes: dict[str, NodeLog] = self._node_logs()
        self._look_for_gaps()

    @cached_property
    def non_voting(self) -> dict[str, Event | None]:
        """Each non-voting node's first start without a vote; ``None`` if that precedes the log."""
        starts: dict[str, Event | None] = {}
        if (run := self._log.run) is not None:
            starts = dict.fromkeys(filter(run.begins_without_vote, self.nodes))
        for event in self._order.of_event("node_started"):
            if not event.get("votes", True) and event["node"] in self.nodes:
                starts.setdefault(event["node"], event)
        return starts

    def is_within_recorded_end(self, event: Event) -> bool:
        """Return whether an event is within the recorded end of its node's log, if there is one."""
        node_log = self.nodes.get(event["node"])
        return (
            node_log is None
            or node_log.recorded_end is None
            or key_of(event) <= node_log.recorded_end
        )

    def _find_members(self) -> tuple[str, ...]:
        sources: dict[tuple[str, ...], str] = {}
        clusters: dict[str, str] = {}
        if self._log.run is not None and self._manifest.is_final:
            sources[self._log.run.members] = "run.json"
        for event in self._order.of_events("node_started", "run_started"):
            name = event_id_of(event)
            sources.setdefault(tuple(event["members"]), name)
            if event["event"] == "node_started":
                clusters.setdefault(event["cluster"], name)
        if not sources:
            self._add_uncertainty(_QUORUM_RULES, "no event lists the cluster's members")
            return ()
        for what, places in (("members", sources), ("clusters", clusters)):
            if len(places) > 1:
                first, second, *_ = places.values()
                self._add_uncertainty(ALL_RULES, f"{first} and {second} name different {what}")
        return next(iter(sources))

    def _find_quorums(self) -> tuple[int, int] | None:
        sources: dict[tuple[int, int] | None, str] = {}
        if self._log.run is not None and self._manifest.is_final:
            sources[self._log.run.quorums] = "run.json"
        for event in self._order.of_events("node_started", "run_started"):
            sources.setdefault(recorded_sizes(event), event_id_of(event))
        if UNKNOWN_SIZES in sources:
            self._add_uncertainty(ALL_RULES, f"{sources[UNKNOWN_SIZES]} has invalid quorum sizes")
        elif len(sources) > 1:
            first, second, *_ = sources.values()
            self._add_uncertainty(ALL_RULES, f"{first} and {second} name different quorum sizes")
        else:
            return next(iter(sources), None)
        return UNKNOWN_SIZES

    def _node_logs(self) -> dict[str, NodeLog]:
        names = dict.fromkeys([*self.members, *self._log.spans])
        return {
            node: NodeLog(events=self._log.events.get(node, []))
            for node in names
            if node != ORCHESTRATOR
        }

    def _add_uncertainty(
        self, rules: tuple[str, ...], reason: str, node: str | None = None
    ) -> None:
        self.uncertainties.append(Uncertainty(rules, reason, node))

    def _look_for_gaps(self) -> None:
        for node, node_log in self.nodes.items():
            self._find_node_gaps(node, node_log)
        self._find_references_past_ends()
        for event in self._order.of_event("log_lost"):
            if (node := event["of"]) in self.nodes:
                key = parse_event_id(event["last_read"])[1] + 1 if event["last_read"] else START
                reason = f"events of {node} may be missing: {event['reason']}"
                self.nodes[node].gaps.append((key, reason))
        for flaw in self._manifest.flaws:
            self._add_uncertainty(ALL_RULES, flaw)
        if self._manifest.started is not None:
            self._find_events_out_of_bounds()
            self._find_orchestrator_gaps(self._manifest.started)
        for node, key, reason in self._log.clashes:
            if node in self.nodes:
                self.nodes[node].gaps.append((key, reason))
        for node, reason in self._log.misplaced_events.items():
            if node in self.nodes:
                self.nodes[node].gaps.append((START, reason))
        for node, key, reason in self.silent if self._silence_hides else ():
            self.nodes[node].gaps.append((key, reason))
        for node, node_log in self.nodes.items():
            node_log.gaps.sort()
            for _, reason in node_log.gaps[:3]:
                self._add_uncertainty(ALL_RULES, reason, node)
            if node_log.open_end and not node_log.gaps:
                self._add_uncertainty(_OPEN_END_RULES, node_log.open_end, node)
        if self._manifest.is_open:
            self._look_for_late_events()

    def _look_for_late_events(self) -> None:
        """End every node's log with a gap if an event's cause has not arrived yet.

        The missing cause may itself depend on missing events of any other node. The manifest
        already makes the verdict unknown, so these gaps need no uncertainties of their own.
        """
        begins = self._manifest.first_events()
        for event, (node, key) in self._order.causes:
            sender = self.nodes.get(node)
            if sender is not None and key > sender.ends_at and key >= begins.get(node, START):
                reason = (
                    f"{event_id_of(event)} refers to {event['cause']}, which is not in the log yet"
                )
                for node_log in self.nodes.values():
                    insort(node_log.gaps, (node_log.ends_at + 1, reason))
                return

    def _find_node_gaps(self, node: str, node_log: NodeLog) -> None:
        """Compare a node's events with those that the manifest requires."""
        manifest = self._manifest
        spans = self._log.spans.get(node, {})
        if spans:
            node_log.ends_at = key_at(max(spans), spans[max(spans)].last)
        if not manifest.is_final:
            self._find_missing_incarnations(node, node_log, sorted(spans))
        elif node not in manifest.pieces:
            node_log.gaps.append((START, f"run.json lists no part of {node}'s log"))
        pieces = manifest.due(node, spans)
        for incarnation, piece in pieces.items():
            self._find_gaps_in_range(node, node_log, piece, spans.get(incarnation))
        if not spans or max(pieces) not in spans:
            return
        final = pieces[max(pieces)]
        node_log.recorded_end = manifest.recorded_end(node, final)
        # ``log_closed`` also lists a last event for a node that was killed.
        if node_log.recorded_end is None or manifest.is_in_log:
            self._look_at_end(node, node_log, final.incarnation)

    def _find_events_out_of_bounds(self) -> None:
        """Find events that contradict ``run_started`` or ``log_closed``.

        A log without ``run.json`` says in these two events where it begins and ends, and may
        have been edited or truncated since. To keep such a log from looking complete, no event
        may lie outside these bounds or refer to an event outside them.
        """
        started = self._manifest.started
        closed = self._manifest.closed
        if self._log.in_unlisted_instance is not None:
            name = event_id_of(self._log.in_unlisted_instance)
            self._add_uncertainty(
                ALL_RULES, f"{name} belongs to an instance that {closed} does not list"
            )
        for node, name in self._log.early.items():
            if node in self.nodes:
                reason = f"{name} belongs to this run, but {started} says that the run began later"
                self.nodes[node].gaps.append((START, reason))
        begins = self._manifest.first_events()
        reported: set[str] = set()
        for event, (node, key) in self._order.causes:
            if node in self.nodes and node not in reported and key < begins.get(node, START):
                reported.add(node)
                reason = (
                    f"{event_id_of(event)} refers to {event['cause']}, but {started} says that "
                    f"the log of {node} begins with {event_id_at(node, begins[node])}"
                )
                self.nodes[node].gaps.append((START, reason))

    def _find_orchestrator_gaps(self, started: str) -> None:
        """Find missing orchestrator events between ``run_started`` and ``log_closed``."""
        _, key = parse_event_id(started)
        incarnation = incarnation_of(key)
        span = self._log.spans.get(ORCHESTRATOR, {}).get(incarnation)
        first = key - key_at(incarnation, 0)
        for begin, end in span.holes(first) if span is not None else ():
            which = f"events {begin} to {end} of the orchestrator are"
            if begin == end:
                which = f"event {event_id_at(ORCHESTRATOR, key_at(incarnation, begin))} is"
            self._add_uncertainty(ALL_RULES, f"{which} missing")

    def _find_missing_incarnations(
        self, node: str, node_log: NodeLog, incarnations: list[int]
    ) -> None:
        """Check that a node's incarnations are consecutive from the start of its log."""
        expected = self._manifest.first_piece(node).incarnation
        run = self._log.run
        if (
            self._manifest.is_open
            and run
            and run.previous_part
            and incarnations[:1] == [expected + 1]
        ):
            # The node was down when this part of the run began.
            expected += 1
        if not incarnations and self._manifest.pieces.get(node) != ():
            node_log.gaps.append((START, f"the log of {node} is missing"))
        for incarnation in incarnations:
            if incarnation > expected:
                lost = f"its incarnation {expected}"
                if incarnation - 1 > expected:
                    lost = f"its incarnations {expected} to {incarnation - 1}"
                reason = f"the log of {node} has no event of {lost}"
                # A node whose disk was replaced may skip incarnation numbers, to avoid reusing one.
                since = self.non_voting.get(node)
                may_skip = incarnation != incarnations[0] or (
                    since is not None and since["incarnation"] == incarnation
                )
                referenced = self._referenced_incarnations.get(node, set())
                if may_skip and referenced.isdisjoint(range(expected, incarnation)):
                    self.silent.append((node, key_at(expected, 0), reason))
                else:
                    node_log.gaps.append((key_at(expected, 0), reason))
            expected = incarnation + 1

    @cached_property
    def _referenced_incarnations(self) -> dict[str, set[int]]:
        """For each node, the incarnations that some event refers to."""
        incarnations: dict[str, set[int]] = {}
        for _, (node, key) in self._order.causes:
            incarnations.setdefault(node, set()).add(incarnation_of(key))
        return incarnations

    def _find_gaps_in_range(
        self, node: str, node_log: NodeLog, piece: Piece, span: Span | None
    ) -> None:
        incarnation = piece.incarnation
        if span is None:
            node_log.gaps.append(
                (
                    key_at(incarnation, 0),
                    f"the log of {node} has no event of its incarnation {incarnation}",
                )
            )
            return
        for first, last in span.holes(piece.first):
            node_log.gaps.append(
                (
                    key_at(incarnation, first),
                    f"events {first} to {last} of {node}'s incarnation {incarnation} are missing"
                    if first < last
                    else f"event {node}/{incarnation}/{first} is missing",
                )
            )
        if piece.last is not None and span.last < piece.last:
            torn = self._torn(node)
            node_log.gaps.append(
                (
                    key_at(incarnation, span.last + 1),
                    f"the log of {node} ends at {node}/{incarnation}/{span.last}, "
                    f"but the run recorded events up to {node}/{incarnation}/{piece.last}"
                    + (f" ({torn})" if torn else ""),
                )
            )

    def _look_at_end(self, node: str, node_log: NodeLog, incarnation: int) -> None:
        """Record whether the final disk state of a node's last incarnation is unknown."""
        last = node_log.events[-1] if node_log.events else None
        orchestrator_events = self._log.events.get(ORCHESTRATOR, [])
        if (last is not None and last["event"] == "node_stopped") or any(
            event["event"] == "disk_read"
            and event["of"] == node
            and event["incarnation_read"] >= incarnation
            for event in orchestrator_events
        ):
            return
        end = event_id_at(node, node_log.ends_at)
        torn = self._torn(node)
        if torn is not None:
            node_log.gaps.append(
                (node_log.ends_at + 1, f"{torn}, so the events after {end} are unknown")
            )
            return
        # If the traffic recorder wrote the node's events, none is lost at the end, because the
        # recorder outlived the node. The recorder never sees disks, so no disk_read is expected.
        if node in self.witnessed and node_log.recorded_end is not None:
            return
        # Without ``run.json`` the node may still be running, and then its log is complete so far.
        if (
            self._manifest.is_final
            or (last is not None and last["event"] in _CRASH_EVENTS)
            or any(
                _is_end_of(event, node)
                and (last is None or self._order.place(event) > self._order.place(last))
                for event in orchestrator_events
            )
        ):
            node_log.open_end = (
                f"{node} went down at {end} and did not restart; without a disk_read event, "
                "it is unknown whether its last writes reached the disk"
            )

    def _torn(self, node: str) -> str | None:
        # A truncated merged file may lack events of every node.
        return self._log.torn.get(node) or self._log.torn.get(None)

    def _find_references_past_ends(self) -> None:
        """Find references to events that lie after the end of their node's log.

        The ends in ``log_closed`` form a consistent cut: no event within them refers to an
        event after them. Events after those ends may refer to anything.
        """
        ends = {
            (node, incarnation): key_at(incarnation, span.last)
            for node in self.nodes
            for incarnation, span in self._log.spans.get(node, {}).items()
        }
        past_end: dict[str, dict[int, Event]] = {}
        first_ends = {node: end for (node, _), end in sorted(ends.items(), reverse=True)}
        for event, (node, key) in self._order.causes:
            if key <= first_ends.get(node, key):
                continue
            incarnation = incarnation_of(key)
            if key > ends.get((node, incarnation), key) and (
                not self._manifest.is_in_log or self.is_within_recorded_end(event)
            ):
                past_end.setdefault(node, {}).setdefault(incarnation, event)
        for node, referring_events in past_end.items():
            node_log = self.nodes[node]
            for incarnation, event in referring_events.items():
                # A reference to an event after the end that run.json records is not a gap. Those
                # ends need not form a consistent cut, and in older runs they do not.
                if (
                    not self._manifest.is_in_log
                    and node_log.recorded_end is not None
                    and incarnation >= incarnation_of(node_log.recorded_end)
                ):
                    continue
                last = ends[node, incarnation]
                node_log.gaps.append((last + 1, describe_reference_past_end(event, node, last)))


def describe_reference_past_end(event: Event, node: str, end: Key) -> str:
    """Describe an event whose cause lies after the end of a node's log."""
    return (
        f"{event_id_of(event)} refers to {event['cause']}, but the log of {node} "
        f"has no event after {event_id_at(node, end)}"
    )


def uncertainties_of_other_runs(
    log: Log, uncertainties: Sequence[Uncertainty]
) -> list[Uncertainty]:
    """Report logs that come from different runs, where that affects the verdict."""
    run_uncertainties = []
    if len(log.runs) > 1 and (uncertainties or log.is_mixed):
        names = " and ".join(f"{name!r:.80}" for name in log.runs[:2])
        ellipsis = ", …" if len(log.runs) > 2 else ""
        reason = (
            f"this log mixes {len(log.runs)} runs ({names}{ellipsis}): check each run separately"
        )
        run_uncertainties.append(Uncertainty(ALL_RULES, reason))
    if log.foreign_description:
        run_uncertainties.append(Uncertainty(ALL_RULES, log.foreign_description))
    if ORCHESTRATOR in log.foreign_logs:
        run_uncertainties.append(
            Uncertainty(ALL_RULES, log.foreign_logs[ORCHESTRATOR], ORCHESTRATOR)
        )
    uncertain = {uncertainty.node for uncertainty in uncertainties}
    run_uncertainties += [
        Uncertainty(ALL_RULES, reason, node)
        for node, reason in log.unmatched_logs.items()
        if node in uncertain
    ]
    return run_uncertainties


def _is_end_of(event: Event, node: str) -> bool:
    """Return whether an orchestrator event says that a node's process has exited."""
    if event["event"] == "fault_applied":
        return event["fault"] in _STOPPING_FAULTS and node in event["targets"]
    return event["event"] == "node_exited" and bool(event["of"] == node)
