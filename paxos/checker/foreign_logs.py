"""Detection of log files that come from another run.

The most reliable evidence is used first: the run identity in each log, then the merged log in
the same directory, then ``run.json``, and last the references between the logs
(:mod:`paxos.checker.cross_references`).

A *writer* is a node or the orchestrator. The *merged log* is one file with the events of all
writers. An event is numbered by its *incarnation* (one process of a node) and its ``seq`` in that
incarnation. The orchestrator records which range of these numbers belongs to the run.

One mismatching message is not enough, so that a forged Promise remains a violation. If one file
mixes runs with the same event IDs, no violation is reported.
"""

import json
from array import array
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from paxos.checker.cross_references import compare_references
from paxos.checker.input.sources import GZ, MERGED, NODE_FILE, plain_name, raw_lines
from paxos.checker.log import ORCHESTRATOR, Log, Span
from paxos.checker.order.keys import Key, event_id_at, incarnation_of, key_at
from paxos.checker.run_description import RUN_JSON, STARTED, Piece, logged_ends
from paxos.events import Event, event_id_of
from paxos.worlds import WorldName


@dataclass(slots=True)
class OriginEvidence:
    """Evidence, gathered while reading, of which run each writer's events come from.

    Attributes:
        first_files: maps each writer to the first file that contains its events.
        identities: maps each writer to the run identity in its log.
        previous_identities: maps each writer to its last run identity before this run.
        unchecked_seqs: maps a writer and an incarnation to the ``seq`` of its events in
            instances that are not checked.
        samples: sample lines of each file.
        closing: the orchestrator's ``log_closed``.
    """

    first_files: dict[str, Path] = field(default_factory=dict)
    identities: dict[str, str] = field(default_factory=dict)
    previous_identities: dict[str, str] = field(default_factory=dict)
    unchecked_seqs: defaultdict[tuple[str, int], array[int]] = field(
        default_factory=lambda: defaultdict(partial(array, "Q"))
    )
    samples: dict[Path, list[bytes]] = field(default_factory=dict)
    closing: Event | None = None


def find_foreign_logs(log: Log, origins: OriginEvidence) -> dict[str, str]:
    """Return the writers whose logs are from another run, each with a message.

    Uncertain cases are recorded in the log's ``unmatched_logs``.
    """
    return _Comparison(log, origins).foreign_logs()


class _Comparison:
    def __init__(self, log: Log, origins: OriginEvidence) -> None:
        self._log = log
        self._origins = origins
        # A writer without events in this run belongs to the run that it named last.
        self._identities = origins.previous_identities | origins.identities
        self._unexpected_ends: dict[str, str] = {}

    def foreign_logs(self) -> dict[str, str]:
        log = self._log
        if reasons := self._compare_identities():
            return reasons
        if self._identities.keys() >= log.events.keys():
            # Every writer names this run's identity.
            return self._compare_with_description()
        merged_reasons = None if log.foreign_logs else self._compare_with_merged()
        if merged_reasons:
            return merged_reasons
        reasons = self._compare_with_description()
        # Events from a single file belong together, as do files that the merged log confirms.
        if (
            reasons
            or merged_reasons is not None
            or len(set(self._origins.first_files.values())) < 2
        ):
            return reasons
        if reasons := self._compare_with_recorded_ranges():
            return reasons
        foreign, unmatched = compare_references(
            log.events, self._was_read, _world_of(log), self._unexpected_ends
        )
        log.unmatched_logs = {
            node: f"{self._name_log(node)} matches no other log and may be from another run: "
            f"{evidence}"
            for node, evidence in unmatched.items()
        }
        return {
            node: f"{self._name_log(node)} is from a different run than the other logs: {evidence}"
            for node, evidence in foreign.items()
        }

    def _compare_identities(self) -> dict[str, str]:
        """Return the writers whose run identity differs from the most common one."""
        counts = Counter(self._identities.values())
        if len(counts) < 2:
            return {}
        orchestrator_identity = self._identities.get(ORCHESTRATOR)
        run_identity = max(
            counts, key=lambda identity: (counts[identity], identity == orchestrator_identity)
        )
        return {
            node: f"{self._name_log(node)} is from a different run than the other logs: "
            f"its run identity is {identity}, not {run_identity}"
            for node, identity in self._identities.items()
            if identity != run_identity
        }

    def _compare_with_merged(self) -> dict[str, str] | None:
        """Compare the nodes' files with the merged log in the same directory.

        Returns:
            A message for each node whose file differs, or ``None`` if this is inconclusive.
        """
        node_samples = {
            path: lines
            for path, lines in self._origins.samples.items()
            if NODE_FILE.fullmatch(path.name)
        }
        folders = {path.parent for path in node_samples}
        candidates = [folder / event_id for folder in folders for event_id in (MERGED, MERGED + GZ)]
        merged_logs = [
            path for path in candidates if path.is_file() and path not in self._origins.samples
        ]
        if len(folders) != 1 or not merged_logs:
            return None
        differing = _differ_from_merged(node_samples, merged_logs[0])
        if differing is None:
            return None
        return {
            plain_name(path).removesuffix(".jsonl"): f"{path.name} is from a different run than "
            f"the other files: {merged_logs[0].name} has a different event {event_id}"
            for path, event_id in differing.items()
        }

    def _compare_with_description(self) -> dict[str, str]:
        """Check that the orchestrator's events belong to the run that ``run.json`` describes."""
        run = self._log.run
        events = self._log.events.get(ORCHESTRATOR, ())
        started = next((event for event in events if event["event"] == STARTED), None)
        if run is None or run.is_from_log or started is None:
            return {}
        reason = run.differs_from(started, self._origins.closing)
        if reason is None:
            return {}
        name = self._name_log(ORCHESTRATOR)
        return {ORCHESTRATOR: f"{name} is from a different run than {RUN_JSON}: {reason}"}

    def _compare_with_recorded_ranges(self) -> dict[str, str]:
        """Check that each node's log contains the events that the orchestrator recorded."""
        log = self._log
        if log.run is None:
            return {}
        closed_ranges = {} if self._origins.closing is None else logged_ends(self._origins.closing)
        ranges = {**log.run.pieces, **closed_ranges}
        compared = [
            node
            for node, node_ranges in ranges.items()
            if node_ranges and node in self._origins.first_files
        ]
        # In the simulator, no event follows the recorded ends.
        is_exact = log.run.world == WorldName.SIM and bool(closed_ranges)
        foreign = {}
        ending_early = {}
        unexpected_ends = self._unexpected_ends
        for node in compared:
            if node in log.foreign_logs:
                continue
            spans = log.spans.get(node, {})
            if not any(
                _has_event_of(spans.get(recorded.incarnation), recorded)
                for recorded in ranges[node]
            ):
                begin = event_id_at(node, ranges[node][0].begin)
                foreign[node] = f"the run starts at {begin}, but this log has none of its events"
                continue
            ends = {recorded.incarnation: recorded.last for recorded in closed_ranges.get(node, ())}
            last_seqs = {incarnation: span.last for incarnation, span in spans.items()}
            if is_exact and (beyond := self._keys_beyond(node, ends)):
                foreign[node] = f"the run ended before {event_id_at(node, min(beyond))}"
            elif any(
                last_seqs.get(incarnation, 0) < (last or 0) for incarnation, last in ends.items()
            ):
                ending_early[node] = f"the run has more events of {node}"
        unexpected_ends |= ending_early
        has_orchestrator_log = (
            ORCHESTRATOR in self._origins.first_files and ORCHESTRATOR not in log.foreign_logs
        )
        # If at least two nodes were compared and more than half of them disagree with the
        # orchestrator's log, suspect that log instead of theirs.
        if has_orchestrator_log and len(foreign | unexpected_ends) * 2 > len(compared) > 1:
            # In a live run, the nodes' logs may have been truncated and the orchestrator's not.
            if not foreign and not is_exact and not log.early:
                unexpected_ends[ORCHESTRATOR] = "it lists different last events"
                return {}
            name = self._name_log(ORCHESTRATOR)
            reason = next(iter((foreign | unexpected_ends).values()))
            return {ORCHESTRATOR: f"{name} is from a different run than the other logs: {reason}"}
        return {
            node: f"{self._name_log(node)} is from a different run than the orchestrator's log: "
            f"{reason}"
            for node, reason in foreign.items()
        }

    def _keys_beyond(self, node: str, ends: Mapping[int, int | None]) -> set[Key]:
        """Return a node's events after its recorded ends, except those of other instances."""
        return {
            key_at(incarnation, seq)
            for incarnation, span in self._log.spans.get(node, {}).items()
            if span.last > (ends.get(incarnation) or 0)
            for seq in set(span.numbers).difference(
                self._origins.unchecked_seqs.get((node, incarnation), ())
            )
            if seq > (ends.get(incarnation) or 0)
        }

    def _name_log(self, node: str) -> str:
        """Name a writer's log in a message: by its file name, if it has a file of its own."""
        file = self._origins.first_files[node]
        has_one_writer = sum(path == file for path in self._origins.first_files.values()) == 1
        return file.name if has_one_writer else f"{node}'s part of {file.name}"

    def _was_read(self, node: str, key: Key) -> bool:
        """Return whether an event was read, even if it was dropped because no rule needs it."""
        span = self._log.spans.get(node, {}).get(incarnation_of(key))
        seq = key - key_at(incarnation_of(key), 0)
        return span is not None and span.has_any(seq, seq)


def _has_event_of(span: Span | None, recorded: Piece) -> bool:
    return span is not None and span.has_any(recorded.first, recorded.last)


def _world_of(log: Log) -> str:
    """Return the run's world, from its description or its ``run_started`` event."""
    if log.run is not None:
        return log.run.world
    worlds = [
        event["world"] for event in log.events.get(ORCHESTRATOR, ()) if event["event"] == STARTED
    ]
    return worlds[0] if worlds else ""


def _differ_from_merged(
    samples: Mapping[Path, Collection[bytes]], merged: Path
) -> dict[Path, str] | None:
    """Find the node files that differ from the merged log.

    Args:
        samples: raw sample lines of each file.

    Returns:
        For each differing file, the ID of an event that differs; empty if all agree. ``None``
        if this is inconclusive: events are missing, or most files differ, which means that
        the merged log itself is from another run.
    """
    unmatched_lines = {raw for lines in samples.values() for raw in lines}
    for _, raw in raw_lines(merged):
        unmatched_lines.discard(raw)
    if not unmatched_lines:
        return {}
    # The remaining lines may be formatted differently, or be missing.
    unmatched_events = _events_by_id(unmatched_lines)
    merged_events = _events_by_id(
        (raw for _, raw in raw_lines(merged)), lambda event_id: event_id in unmatched_events
    )
    differing: dict[Path, str] = {}
    is_mostly_merged = True
    for path, lines in samples.items():
        sampled = _events_by_id(lines)
        in_merged = [
            event_id
            for event_id in sampled
            if event_id not in unmatched_events or event_id in merged_events
        ]
        mismatches = [
            event_id
            for event_id in in_merged
            if event_id in unmatched_events
            and unmatched_events[event_id] != merged_events[event_id]
        ]
        # A file may have been appended to after the merged log was written.
        is_mostly_merged = is_mostly_merged and len(in_merged) * 2 >= len(sampled)
        if mismatches and len(mismatches) * 2 > len(in_merged):
            differing[path] = mismatches[0]
    if len(differing) * 2 >= len(samples):
        return None
    return differing if differing or is_mostly_merged else None


def _events_by_id(
    lines: Iterable[bytes], is_wanted: Callable[[str], bool] = lambda _: True
) -> dict[str, Event]:
    events: dict[str, Event] = {}
    for raw in lines:
        try:
            event = json.loads(raw)
            event_id = event_id_of(event)
        except ValueError, KeyError, TypeError, RecursionError:
            continue  # a truncated last line
        if is_wanted(event_id):
            events.setdefault(event_id, event)
    return events
