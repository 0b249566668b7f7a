"""The recording of a live run, which is split into parts so that its memory use is bounded.

Each part becomes a run directory of its own. A part's ``pieces`` are the ranges of each node's log
that it covers. A position in a node's log is a pair of its incarnation (which start of the node it
is) and a sequence number. A consistent cut is a position for each node such that every event up to
these positions has its causes there too.

The recorder switches to a new log file at once, and also copies the nodes' events to the old file
until that is a consistent cut. So no node has to wait.
"""

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Final

from orchestrator.admin.clients.replies import CurrentPart, PartOutcome
from orchestrator.harness.log_watcher import Start
from orchestrator.harness.recording import RealRun
from orchestrator.live.bells import Bells
from orchestrator.live.commands import Situation
from orchestrator.live.recording.closer import Closer
from orchestrator.live.recording.fault_record import FaultRecord
from orchestrator.live.recording.part import MULTI_PART_BYTES, PartDirectory, part_size
from orchestrator.live.recording.progress import ProgressReader, Seen
from orchestrator.live.recording.watch import LiveWatch
from orchestrator.live.scenario_export import Notes, with_earlier_choices
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.run_folder import ALL_UNDONE, LONG_COUNT
from orchestrator.results.streaming.live_verdict import CHECKING, worst_result
from orchestrator.results.streaming.moving_cut import At
from orchestrator.results.whole_run import worst_verdict
from orchestrator.utils.classes_file import ClassesFile, classes_field
from paxos.checker import VIOLATED
from paxos.checker.multi.start import Start as InitialState
from paxos.events.earlier import EARLIER_PREFIX
from paxos.protocols import ProtocolName
from paxos.runner.multi.kv_operations import KvOperation
from paxos.runner.operations import Operation
from paxos.runner.run_table import run_table

_ARRIVAL_TIMEOUT_S: Final = 60.0
_LONG_BYTES: Final = 16 << 20
_RUN_STARTED_FIELDS: Final = (
    "run",
    "scenario",
    "title",
    "world",
    "members",
    "instances",
    "settings",
    "protocol",
)
_REMEMBERED_COUNT: Final = 1_000
"""How many completed requests, and how many automatic instance names, a new part remembers."""


class Recorder:
    """The events and commands of a live run. Only the controller thread may change parts.

    Args:
        folder: the directory of the first part. Its name is the run's.
        find_ends: returns, for each node, a log position that covers all its events so far.

    Attributes:
        record: the run. The caller sets it before any event arrives.
        notes: the commands of the current part.
        earlier_values: for each instance that was in use before it got its name, the value that
            was known to be chosen by then, if any.
    """

    classes: ClassesFile | None = None
    """The user's classes, if the nodes run them."""

    record: RealRun

    def __init__(
        self,
        folder: Path,
        situation: Situation,
        bells: Bells,
        find_ends: Callable[[], dict[str, At]],
    ) -> None:
        self._first_folder = folder
        self._situation = situation
        self._bells = bells
        self._find_ends = find_ends
        self._size = part_size()
        # How many times its usual size the current part may reach.
        self._size_factor = 1
        self._closer = Closer()
        self._number = 1
        # Whether the live checker has found a violation in an earlier part.
        self._has_seen_violation = False
        self._bounds: dict[str, Any] = {}
        self._progress = ProgressReader(only_proposed=True)
        self._first_request = 1
        self._carried_requests: list[Operation] = []
        self._holds: list[None] = []
        self._began_ns = 0
        self._not_exported: set[str] = set()
        self.notes = self._new_notes()
        self.faults = FaultRecord()
        self.earlier_values: dict[str, str | None] = {}
        self.part = PartDirectory(folder, bells, self._run_description)
        # The first instance gets its number just before events arrive. begin() makes a copy.
        self.part.instances = situation.instances
        self.watch = LiveWatch(situation.instances, self.part.take, self.faults.take_event)

    def begin(self, highest_instance: int) -> None:
        """Describe the first part, once the run has started.

        ``highest_instance`` is the highest instance that any node has seen so far.
        """
        if self.record.initial_stores or self.record.kept_disks:
            initial = InitialState(self.record.initial_stores, **self.record.kept_disks)
            initial.write(self.part.folder, self.part.live.run)
        self.part.instances = dict(self._situation.instances)
        self.part.pieces = self.record.pieces
        self.part.checker.notice()
        starts = {
            node: (ranges[0]["incarnation"], ranges[0]["first"])
            for node, ranges in self.record.pieces.items()
            if ranges
        }
        self._bounds = {
            "starts": starts,
            "first_instance": highest_instance + 1,
            "highest_before": highest_instance,
            "preamble_last": 0,
        }
        self.part.write_table()

    def record_earlier_state(self, before: Mapping[str, Any]) -> None:
        """Save what the nodes held at the start of the current part, if anything."""
        if before:
            self.part.extras["before"] = before
            self.part.write_table()

    def add_node(self, node: str, incarnation: int) -> None:
        """Record the events of a node that was unavailable, from its next start on."""
        for pieces in (self.record.pieces, self.part.pieces):
            pieces[node] = [{"incarnation": incarnation, "first": 1, "last": None}]
        self._bounds["starts"] = self._bounds["starts"] | {node: (incarnation, 1)}
        self.watch.add_node(node, Start(incarnation, 1))
        self.part.write_table()

    def add_instance(self, name: str, number: int) -> None:
        """Name an instance that no node has seen."""
        self._situation.instances[name] = number
        self.part.instances[name] = number
        self.watch.update_instances()
        self.part.write_table()

    def add_used_instance(self, name: str, number: int) -> None:
        """Name an instance that the nodes already know."""
        if name.startswith(EARLIER_PREFIX):
            self._bounds["earlier"] = self._bounds.get("earlier", {}) | {name: number}
        if self._number == 1 or number > self._bounds["highest_before"]:
            self.add_instance(name, number)
        else:
            # Earlier parts may have events of it, so it is checked on the joined logs.
            self._situation.instances[name] = number
            self.watch.update_instances()

    def scenario(self, run: str, instances: Iterable[str]) -> dict[str, Any]:
        """Return the current part's exported scenario as plain data."""
        return with_earlier_choices(self.notes.data(run, instances), self.earlier_values)

    def seen(self, cut_off: frozenset[str], *, has_rules: bool) -> Seen:
        """Take a snapshot of the progress that this part's exported scenario could wait for."""
        requests = [op for op in self._requests() if op.name not in self._not_exported]
        seen = self.watch.wait_for(
            lambda events: self._progress.look(events, requests, cut_off, has_rules=has_rules), 0.0
        )
        assert seen is not None, "wait_for must test its condition once, even with no timeout left"
        return seen

    def current_part(self) -> CurrentPart | None:
        """Return ``part`` of ``live.json``, which a run has from its second part on."""
        if self._number == 1:
            return None
        previous = self.part.extras["previous_part"]
        outcomes = list(self._closer.outcomes)
        verdict = worst_verdict(outcome["verdict"] for outcome in outcomes)
        # The parts are checked in order.
        if all(outcome["run"] != previous for outcome in outcomes):
            verdict = worst_result(verdict, VIOLATED if self._has_seen_violation else CHECKING)
        return {"number": self._number, "previous": previous, "verdict": verdict}

    @property
    def log_failure(self) -> str:
        """Why a part could not be written, or empty if all parts could."""
        earlier = (part["log_failure"] for part in self._closer.outcomes if "log_failure" in part)
        return str(next(earlier, self.part.live.feed.failure))

    @property
    def is_short(self) -> bool:
        """Whether the run has one complete part, which is small enough to be checked in memory."""
        is_small = self.watch.part_count < LONG_COUNT and self.part.live.feed.size < _LONG_BYTES
        return self._number == 1 and is_small and not self.log_failure

    @property
    def is_full(self) -> bool:
        """Whether the current part has reached its size limit."""
        is_large = self.part.live.feed.size >= MULTI_PART_BYTES * self._size_factor
        return self.watch.part_count >= self._size * self._size_factor or (
            is_large and self._situation.protocol == ProtocolName.MULTI
        )

    @contextlib.contextmanager
    def remembering(self) -> Iterator[None]:
        """Forget no requests, instance names or events until the block ends. Thread-safe."""
        self._holds.append(None)
        try:
            yield
        finally:
            self._holds.pop()

    def start_next_part(self, seen: Seen, settings: Mapping[str, Any]) -> None:
        """Close the current part in the background, and continue in a new one.

        The nodes are only asked for their positions, so they and their clients notice nothing.

        Args:
            seen: the progress at the end of the current part.
            settings: the settings that commands have changed.
        """
        old = self.part
        first = self._first_folder
        try:
            new = PartDirectory(
                first.with_name(f"{first.name}-part-{self._number + 1}"),
                self._bells,
                self._run_description,
            )
        except OSError as error:
            print(f"Cannot start the next part of the live run: {error}", file=sys.stderr)
            self._size_factor += 1
            return
        self.notes.end(seen)
        # Hold back the replies to clients, so that none is logged before the new run_started.
        with self.record.backend.answering:
            self.record.journal.write("run_finished", completed=True, reason="")
            old.extras["next_part"] = new.live.run
            job = self._job([])
            self._open(new, settings)
        ends = self._close(old, job | {"next_run": new.live.run}, is_last=False)
        if old.live.verdict is not None and old.live.verdict.result == VIOLATED:
            self._has_seen_violation = True
        if self._situation.protocol == ProtocolName.MULTI:
            # The feeds of both parts have the events up to this consistent cut. The new part's
            # directory leaves them out, and its check continues from the old part's state.
            self._bounds["starts"] = {node: (end[0], end[1] + 1) for node, end in ends.items()}
        if not self._holds:
            self._forget_old_names()
            self.watch.forget_old_events()

    def end(self, report: Callable[[str], None]) -> list[PartOutcome]:
        """Close the last part, and wait for the results of all parts, with progress messages."""
        record = self.record
        count = self.notes.command_count
        problems = [text for text in (record.failure, *record.left) if text]
        evidence = "; ".join(problems) or f"{count} command{'' if count == 1 else 's'}"
        job = self._job([{"expectation": ALL_UNDONE, "met": not problems, "evidence": evidence}])
        self.watch.switch(lambda _lines: None)
        self._close(self.part, job, is_last=True)
        return self._closer.wait(report)

    def stop_checking(self) -> None:
        """Stop the live checker of the current part."""
        self.part.checker.close()

    def _open(self, new: PartDirectory, settings: Mapping[str, Any]) -> None:
        """Switch to a new part, and start it with the active faults and the pending requests."""
        record = self.record
        faults = self.faults.events()
        new.extras = {"previous_part": self.part.live.run}
        last_positions, highest = self.watch.switch(new.take)
        starts = {
            node: (incarnation, seq + 1) for node, (incarnation, seq) in last_positions.items()
        }
        new.pieces = {node: [] for node in record.pieces} | {
            node: [{"incarnation": start[0], "first": start[1], "last": None}]
            for node, start in starts.items()
        }
        self.part = new
        self._number = self._number + 1
        self._size_factor = 1
        begins = {node: f"{node}/{start[0]}/{start[1]}" for node, start in starts.items()}
        description = new.table()
        heading = {name: description[name] for name in _RUN_STARTED_FIELDS if name in description}
        record.journal.write(
            "run_started", **heading, predict=record.scenario.predict, begins=begins, fresh=True
        )
        for fields in faults:
            record.journal.write(**fields)
        self._bounds = self._bounds | {
            "starts": starts,
            "highest_before": max(
                highest, self._bounds["highest_before"], *self._situation.instances.values()
            ),
            "preamble_last": self.watch.of_node(LAB)[-1]["seq"],
        }
        self._start_notes(settings)
        new.write_table()

    def _new_notes(self) -> Notes:
        situation = self._situation
        return Notes(situation.members, manual=situation.manual, protocol=situation.protocol)

    def _start_notes(self, settings: Mapping[str, Any]) -> None:
        situation = self._situation
        requests = self.record.operations.all
        self._carried_requests = [op for op in requests if not op.outcome]
        self._first_request = max((op.number for op in requests), default=0) + 1
        self._began_ns = self.record.backend.now_ns()
        self._progress = ProgressReader(len(self.watch.events.all), only_proposed=True)
        self.notes = self._new_notes()
        self.notes.steps += map(dict, self.faults.steps(settings, situation.in_force.values()))
        if situation.protocol == ProtocolName.MULTI:
            # The exported scenario does not repeat the pending requests, so it must not wait for
            # them either.
            self._not_exported = {op.name for op in self._carried_requests}
            return
        names = {number: name for name, number in situation.instances.items()}
        for op in self._carried_requests:
            request = {"at": op.node, "value": op.value, "instance": names[op.instance]}
            self.notes.steps.append({"propose": {**request, "name": op.name, "background": True}})

    def _job(self, expectations: list[dict[str, Any]]) -> dict[str, Any]:
        """Describe the current part for the process that closes it."""
        description = self.part.table()
        title = self.notes.title + (f" (part {self._number})" if self._number > 1 else "")
        steps = [content for step in self.notes.steps for content in step.values()]
        used = [
            step["instance"] for step in steps if isinstance(step, Mapping) and step.get("instance")
        ]
        names = dict.fromkeys([*self.part.instances, *used]) or [self._situation.current]
        return {
            "table": description
            | {"title": title, "part": {"number": self._number, **self._bounds}},
            "history": self._history(),
            "scenario": self.scenario(description["run"], names) if steps else None,
            "expectations": expectations,
        }

    def _history(self) -> list[dict[str, Any]]:
        """Return the current part's entries of ``history.jsonl``."""
        entries = self.record.operations.history()
        if self._situation.protocol == ProtocolName.MULTI:
            # A workload makes many calls, and may span several parts.
            return [entry for entry in entries if entry["at_ns"] >= self._began_ns]
        request_numbers = {op.number for op in self._requests()}
        return [entry for entry in entries if entry["operation"] in request_numbers]

    def _close(self, part: PartDirectory, job: dict[str, Any], *, is_last: bool) -> dict[str, At]:
        """Queue a part for checking, and return the consistent cut at which it ends."""
        part.checker.close()
        # If the part contains a reply to a client, it must also contain the node events that
        # justify the reply. Those events may arrive late, so wait for them.
        ends = self.watch.end_part(self._find_ends(), _ARRIVAL_TIMEOUT_S)
        job["table"]["part"]["ends"] = ends
        self._closer.submit(part, job, is_last=is_last)
        return ends

    def _requests(self) -> list[Operation]:
        """Return the requests that were sent in this part, or were pending at its start."""
        return self._carried_requests + [
            operation
            for operation in self.record.operations.all
            # A replacement makes no logged calls, so it has no number.
            if operation.number >= self._first_request
            or (not operation.number and operation.invoked_ns >= self._began_ns)
        ]

    def _forget_old_names(self) -> None:
        operations = self.record.operations
        old = operations.all[:-_REMEMBERED_COUNT]
        operations.all = [op for op in old if op in self._carried_requests] + operations.all[
            len(old) :
        ]
        with self.record.backend.answering:
            for operation in operations.all:
                if isinstance(operation, KvOperation):
                    operation.calls = [
                        call
                        for call in operation.calls
                        if (call.ended_ns or self._began_ns) >= self._began_ns
                    ]
        self._situation.forget_names(operations.all, _REMEMBERED_COUNT)

    def _run_description(self, part: PartDirectory) -> dict[str, Any]:
        record = self.record
        return run_table(
            run=part.live.run,
            scenario=record.scenario.name,
            title=record.scenario.title,
            world=record.backend.name,
            members=self._situation.members,
            instances=part.instances,
            pieces=part.pieces,
            settings=record.settings,
            variant=record.scenario.variant,
            protocol=self._situation.protocol,
        ) | classes_field(self.classes)
