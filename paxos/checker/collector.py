"""Collection of events into a ``Log``: grouped by writer and limited to the manifest."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path
from typing import Final

from paxos.checker.cleanup import drop_later_runs, sort_writer
from paxos.checker.foreign_logs import OriginEvidence
from paxos.checker.input.file_events import events_in
from paxos.checker.log import ORCHESTRATOR, Log, Span, Store
from paxos.checker.multi.kinds import is_other_timer
from paxos.checker.order.keys import Key, key_of, parse_event_id
from paxos.checker.run_description import CLOSED, STARTED, Run
from paxos.events import Event, event_id_of

_NO_FOREIGN_LOGS: Final[Mapping[str, str]] = {}


class Collector:
    """Builder of a ``Log``. It counts all events, and keeps those whose type is in ``used``.

    A *writer* is a node or the orchestrator. The *manifest* says where the run begins and ends in
    each writer's log, and which instances are checked.

    Args:
        foreign_logs: the writers to skip, because their logs are from another run.
        store: creates the container for one writer's events.

    Attributes:
        origins: evidence of which run each writer's events come from.
    """

    def __init__(
        self,
        run: Run | None,
        used: frozenset[str],
        foreign_logs: Mapping[str, str] = _NO_FOREIGN_LOGS,
        *,
        store: Store = list,
    ) -> None:
        self._store = store
        self._log = Log(
            run=run, foreign_logs=dict(foreign_logs), misplaced_events=dict(foreign_logs)
        )
        self._manifest = self._log.manifest
        self._run_begins: dict[str, Key] = self._manifest.first_events()
        self._used = used
        self._kept: defaultdict[str, list[Event]] = defaultdict(partial(store, ()))
        instances = self._manifest.instances
        # ``None`` is in the set so that events without an instance are kept too.
        self._checked_instances = None if instances is None else {None, *instances}
        self._other_instances: set[int] = set()
        self.origins: Final = OriginEvidence()

    def take_file(self, path: Path) -> None:
        """Add every event of a file.

        Raises:
            LogFormatError: a line is not a valid event. The message says which, and why.
        """
        self.take(events_in(path, self._used, self._log, self.origins))

    def take(self, events: Iterable[Event]) -> None:
        """Add events that are already validated."""
        # This loop runs for every event, so the usual case avoids method calls.
        log = self._log
        run_begins = self._run_begins
        used = self._used
        checked_instances = self._checked_instances
        for event in events:
            node = event["node"]
            event_type = event["event"]
            if checked_instances is not None:
                instance = event.get("instance")
                if type(instance) is int and instance not in checked_instances:
                    self._count_unchecked(event, instance)
            if node in run_begins and key_of(event) < run_begins[node]:
                self._skip_earlier(event)
                continue
            try:
                span = log.spans[node][event["incarnation"]]
            except KeyError:
                span = Span()
                log.spans.setdefault(node, {})[event["incarnation"]] = span
            span.numbers.append(event["seq"])
            if "identity" in event:
                self.origins.identities.setdefault(node, str(event["identity"]))
            if (
                event_type in used
                and not is_other_timer(event)
                and ("record" not in event or event["record"] == "acceptor")
                and (checked_instances is None or event.get("instance") in checked_instances)
            ):
                self._kept[node].append(event)
            elif event_type == CLOSED:
                self.origins.closing = event
            elif node == ORCHESTRATOR and event_type in used:
                self._note_unlisted_instance(event)

    def _count_unchecked(self, event: Event, instance: int) -> None:
        """Count an event of an instance that is not checked."""
        self.origins.unchecked_seqs[event["node"], event["incarnation"]].append(event["seq"])
        self._other_instances.add(instance)

    def _skip_earlier(self, event: Event) -> None:
        """Skip an event from before the run, and note if it is in one of the run's instances."""
        if "identity" in event:
            self.origins.previous_identities[event["node"]] = str(event["identity"])
        instance = event.get("instance")
        if isinstance(instance, int | float) and instance in (self._manifest.instances or ()):
            self._log.outside_count += event["event"] in self._used
            if self._manifest.is_in_log:
                self._log.early.setdefault(event["node"], event_id_of(event))

    def _note_unlisted_instance(self, event: Event) -> None:
        """Note the first client request or reply in an instance that ``log_closed`` omits."""
        started = self._manifest.started
        if started is None or self._manifest.closed is None:
            return
        earliest = self._log.in_unlisted_instance
        _, begin = parse_event_id(started)
        if key_of(event) > begin and (earliest is None or key_of(event) < key_of(earliest)):
            self._log.in_unlisted_instance = event

    def finish(self, files: tuple[Path, ...]) -> Log:
        """Return the log of all events that were added."""
        log = self._log
        log.files = files
        # An event may have been read twice.
        log.other_line_count = sum(len(set(seqs)) for seqs in self.origins.unchecked_seqs.values())
        log.other_instance_count = len(self._other_instances)
        run_starts: list[Event] = []
        for event in self._kept.get(ORCHESTRATOR, ()):
            if event["event"] == STARTED and event not in run_starts:
                run_starts.append(event)
        log.runs = tuple(event["run"] for event in run_starts)
        log.events = dict(self._kept)
        for node, spans in log.spans.items():
            log.line_count += sum(len(span.numbers) for span in spans.values())
            sort_writer(log, node, self._store)
        if self._manifest.is_final:
            for node, pieces in self._manifest.pieces.items():
                if pieces and node in log.spans:
                    drop_later_runs(log, node, pieces[-1], self._store)
        return log
