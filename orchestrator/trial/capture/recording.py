"""A recorded run without a scenario: its events, its verdict and its run directory.

A cluster that the scenario player drives needs only :class:`TrafficRecorder` and ``keep_log``.
"""

from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import Final

from orchestrator.harness.log_watcher import Start, Watch
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.journal import Journal
from orchestrator.results.writer import keep_log, new_run_name
from orchestrator.trial.capture.recorder import TrafficRecorder
from orchestrator.trial.targets.base import MECHANISMS, MEMBERS
from orchestrator.utils.paths import LabPaths
from paxos.checker import Verdict, check_lines, merge
from paxos.events import Event, closing_fields, narrate
from paxos.worlds import WorldName


class TrafficCapture:
    """A run with one node under test, already started, and members that Paxos Lab simulates.

    Args:
        name: used in place of a scenario name, both in the log and in the run directory's name.
        instances: every instance that will be used, under names of the caller's choice.
    """

    def __init__(
        self,
        name: str,
        title: str,
        instances: Mapping[str, int],
        node: str = "n1",
        *,
        acceptors_only: bool = False,
        world: WorldName = WorldName.LOCAL,
        members: Sequence[str] = MEMBERS,
    ) -> None:
        self._node = node
        self._watch = Watch(instances)
        self._watch.begin({member: Start(1, 1) for member in members})
        self._journal = Journal(self._watch.put)
        self.recorder: Final = TrafficRecorder(
            members, self._put, played=set(members) - {node}, acceptors_only=acceptors_only
        )
        self._step_count = 0
        # The web UI's playback does not stop at a guest's call, so log each call as its own step.
        self._narrates = acceptors_only and len(instances) == 1
        self._first = self._journal.write(
            "run_started",
            run=name,
            scenario=name,
            title=title,
            world=str(world),
            members=list(members),
            instances=dict(instances),
            predict="",
            begins={member: f"{member}/1/1" for member in members},
            settings={},
            fresh=True,
        )
        for member in members:
            self.recorder.started(member)

    def say(self, heading: str) -> None:
        """Start a step with a heading for the web UI."""
        self._step_count += 1
        self._journal.write("step_started", step=self._step_count, say=heading)

    def killed(self, fault: str = "kill") -> None:
        """Record that the node under test was ended by ``kill`` or ``power_loss``."""
        self.recorder.ended(self._node)
        if self._narrates:
            self.say(f"{self._node} {'is killed' if fault == 'kill' else 'loses power'}.")
        self._fault("fault_applied", fault, "its process is gone")

    def started(self) -> None:
        """Record that the node under test has restarted."""
        self._fault(
            "fault_undone", "kill", f"incarnation {self.recorder.started(self._node)} serves"
        )

    def events(self) -> list[Event]:
        """End the run and return its merged events."""
        return merge(event for own in self._logs.values() for event in own)

    def verdict(self) -> Verdict:
        """End the run and check it."""
        return check_lines([event for own in self._logs.values() for event in own])

    def keep(self, paths: LabPaths, title: str | None = None) -> Path:
        """End the run and write its run directory, optionally with a new title."""
        self._first["run"] = new_run_name(paths, self._first["scenario"])
        self._first["title"] = title or self._first["title"]
        return keep_log(paths, self._logs)

    def _put(self, events: list[Event]) -> None:
        if self._narrates and events[0]["event"].endswith("_sent"):
            self.say(narrate(events[0]).replace("'", ""))
        self._watch.put(events)

    def _fault(self, event: str, fault: str, evidence: str) -> None:
        how = MECHANISMS[self._first["world"]]
        about = {"targets": [self._node], "mechanism": how, "detail": {}, "elapsed_ms": 0}
        self._journal.write(event, fault=fault, evidence=evidence, **about)

    @cached_property
    def _logs(self) -> dict[str, list[Event]]:
        self.recorder.close()
        self._journal.write("run_finished", completed=True, reason="")
        members = self.recorder.members
        events = [event for member in members for event in self._watch.of_node(member)]
        starts = dict.fromkeys(members, (1, 1))
        self._journal.write(**closing_fields(events, starts, self._first["instances"]))
        return {node: self._watch.of_node(node) for node in (*members, LAB)}
