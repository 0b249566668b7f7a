"""Runs a series of scenarios: opens the cluster of each, and saves and checks the run.

A reporter from :mod:`orchestrator.console.reporters` is informed of each step, and prints it.

A world is where the nodes run: ``sim`` (the simulator), ``local`` or ``docker``.
"""

from collections.abc import Callable, Sequence
from dataclasses import KW_ONLY, dataclass
from functools import partial
from typing import TYPE_CHECKING, Final

from orchestrator.backends.base import Cluster
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.console.console import make_console
from orchestrator.console.reporters import BRIEF, SCREEN, reporter_class
from orchestrator.console.stops import Stop
from orchestrator.harness.cluster_cache import ClusterCache
from orchestrator.harness.planned_run import PlannedRun
from orchestrator.harness.preflight import ONLY_VIRTUAL, NodesUnavailable, cast, is_virtual
from orchestrator.harness.runner import RunAborted, Runner
from orchestrator.harness.simulator import DryRun, Simulate
from orchestrator.results.announcements import announcing
from orchestrator.results.stopped import StoppedResult
from orchestrator.results.writer import Place, Result, collect, new_run_name
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import UNDONE, braked
from paxos.events import Event
from paxos.runner.errors import is_timeout
from paxos.runner.run import RunRecord
from paxos.scenario import Finding, Scenario
from paxos.worlds import WorldName

if TYPE_CHECKING:
    from orchestrator.harness.outside.changes import OutsideChanges

_MAX_FAILED_STARTS: Final = 3
"""A series stops when this many runs in a row could not start."""


def default_state_hints(spec: ClusterSpec) -> ClusterHints | None:
    """Return the options with which ``state`` reads a cluster's disks if no cluster is running."""
    if spec.is_throwaway:
        return None
    return ClusterHints(
        spec.world if spec.world == WorldName.LOCAL else None,
        None if spec.node_count == DEFAULT_NODE_COUNT else spec.node_count,
    )


@dataclass(eq=False)
class Session:
    """A series of runs. It keeps a cluster open while consecutive scenarios need the same one.

    Args:
        detail: the verbosity: ``VERDICT``, ``BRIEF``, 1 for every event with details, or 2 for
            internal events too.
        in_full: print every verdict rule by rule, not only in the final table.
        rows: the number of rows above which a message flow is shortened. With 0, each run
            gets a single row.
        alone: there is only one run, and :meth:`show_end` prints its verdict last.
        seed: the seed of all randomness in the simulator. Real nodes do not use it.
        keeps_disks: keep the disks of local processes for inspection.
        is_demo: each run has a numbered title and its own verdict, and no table follows.
        step: wait for Enter after each step that has ``look``.
        classes: the user's role classes, which every node runs.
        state_hints: returns the options with which ``state`` reads a run's disks, if it can.
        simulate: runs a scenario in the simulator. Only the world ``sim`` needs it.
        dry_run: finds out whether a scenario can run while a real node is unavailable.
        amend: corrects the results of a finished run's expectations, before the run is saved.
    """

    paths: LabPaths
    detail: int = BRIEF
    _: KW_ONLY
    silent: bool = False
    in_full: bool = False
    rows: int = SCREEN
    alone: bool = False
    seed: int = 0
    keeps_disks: bool = True
    is_demo: bool = False
    step: bool = False
    classes: ClassesFile | None = None
    state_hints: Callable[[ClusterSpec], ClusterHints | None] = default_state_hints
    simulate: Simulate | None = None
    dry_run: DryRun | None = None
    amend: Callable[[RunRecord, list[Finding]], list[Finding]] | None = None

    def __post_init__(self) -> None:
        self.name_width = 0
        self.console = make_console(stderr=self.silent)
        self.results: list[Result] = []
        self.state_places: list[str] = []
        self._planned_count = 1
        self._is_interrupted = False
        self._not_run: list[str] = []
        self._clusters = ClusterCache()
        self._reporter = reporter_class(self)(self)

    def say(self, text: str, style: str = "") -> None:
        """Print a sentence, unless the output is JSON or only the verdict was requested."""
        self._reporter.say(text, style)

    def align_rows(self, runs: Sequence[PlannedRun]) -> None:
        """Align the rows of results of these runs, which start with the name and the size."""
        names = (f"{run.scenario.name}, {run.spec.node_count} nodes" for run in runs)
        self.name_width = max(map(len, names))

    def run_series(self, runs: Sequence[PlannedRun]) -> None:
        """Run scenarios in order. If there are several, skip those that need an unavailable node.

        A series continues after a timeout or a failed control call. :meth:`show_end` reports them.

        Raises:
            LabError: the first scenario cannot run for a reason that a retry would not fix, such as
                a missing cluster, or every scenario was skipped.
        """
        remedies = []
        failed_starts = 0
        self._planned_count = len(runs)
        for run in runs:
            name = run.scenario.name
            if failed_starts == _MAX_FAILED_STARTS:
                self._not_run.append(name)
                continue
            try:
                self.run_and_print(run)
                failed_starts = 0
            except NodesUnavailable as unavailable:
                if len(runs) == 1:
                    raise
                self._reporter.warn(f"Skipped: {unavailable.lack}")
                remedies.append(unavailable.way_out)
                self._not_run.append(name)
            except LabError as error:
                may_be_transient = is_timeout(error) or isinstance(error.__cause__, NodeSilent)
                if len(runs) == 1 or self._is_interrupted or not (may_be_transient or self.results):
                    raise
                why = "timed out before its first step" if is_timeout(error) else "did not run"
                self._reporter.warn(f"{name} {why}: {error}")
                self._not_run.append(name)
                failed_starts += 1
                self.close()
        if remedies:
            summary = f"{len(remedies)} of {len(runs)} scenarios were skipped. {remedies[0]}"
            if not self.results:
                raise LabError(summary)
            self._reporter.warn(summary)

    def run_and_print(self, run: PlannedRun) -> Result:
        """Run one scenario, check its log, and print the result.

        Raises:
            LabError: the cluster cannot run it.
            KeyboardInterrupt: it was interrupted. The run so far is saved like any other.
        """
        scenario = run.scenario
        self._reporter.on_run_start(
            scenario, run.spec.world, run.spec.node_count, self._planned_count
        )
        if self.step and not self._has_stops(scenario):
            self._reporter.warn(
                f"{scenario.name} marks no place to stop, so it runs without waiting. "
                "To mark one, add `look: SENTENCE` to a step."
            )
        with self._reporter.waiting(scenario):
            result, record = self._run_and_save(scenario, run.spec)
        self.results.append(result)
        self._reporter.on_run_end(scenario, record, result)
        return result

    def show_end(self, again: str | None = None) -> int:
        """Print the paths, the overall verdict, a next command, and the scenarios that did not run.

        Args:
            again: the command that repeats the run exactly, if there is one.

        Returns:
            The worst exit code of the series.
        """
        if self.results:
            self._reporter.on_series_end(again)
        codes = {result.exit_code for result in self.results}
        if names := self._not_run:
            self._reporter.warn(
                f"{len(names)} of {self._planned_count} did not run: {', '.join(names)}."
            )
            codes.add(2)
        return next((code for code in (1, 2, 3) if code in codes), 0)

    def _run_and_save(self, scenario: Scenario, spec: ClusterSpec) -> tuple[Result, RunRecord]:
        """Run a scenario on its cluster, then save and check its log."""
        run = new_run_name(self.paths, scenario.name)
        if spec.world == WorldName.SIM:
            return self._play_sim(scenario, spec.node_count, run)
        if any(is_virtual(step.action) for step in scenario.steps):
            raise LabError(ONLY_VIRTUAL)
        cluster, clients = self._open(spec)
        scenario = cast(scenario, cluster.membership, self.dry_run)
        reporter = self._reporter
        with (
            braked() as brake,
            announcing(self.paths, scenario, run, spec, self.classes) as announcement,
        ):

            def sink(events: list[Event]) -> None:
                announcement.add_events(events)
                reporter.on_events(events)

            on_stop = reporter.on_stop if self._has_stops(scenario) else None
            runner = Runner(
                cluster,
                clients,
                sink,
                on_stop=on_stop,
                outside_changes=_outside_changes(spec.world),
            )
            try:
                record = runner.record_run(scenario, run, reporter.on_first_step, brake)
                aborted = None
            except RunAborted as error:
                record = error.record
                aborted = error
            finally:
                self._is_interrupted = brake.is_on
            result = self._save(cluster, record)
            announcement.set_result(result, is_interrupted=record.is_interrupted)
        if aborted or record.timed_out or (record.is_disturbed and record.failure):
            result = StoppedResult.of(result, timed_out=record.timed_out, aborted=bool(aborted))
        if aborted or record.is_disturbed:
            # The next run gets new processes, or new connections to the containers.
            self.close()
            if aborted and self._is_interrupted:
                # Do not claim below that every fault was undone.
                raise aborted
        if record.is_interrupted or brake.is_on:
            reporter.on_interrupt(record, result)
            raise KeyboardInterrupt(UNDONE)
        if self.alone or spec.disks is not DiskUse.TEMPORARY:
            # In a series, an unsafe run has its own disks, which no command reads.
            hints = self.state_hints(spec)
            advice = "" if hints is None else f"; `{hints.make('state')}` reads them"
            self.state_places.append(cluster.state_place + advice)
        return result, record

    def _save(self, place: Place, record: RunRecord) -> Result:
        """Check a finished run, and write its directory."""
        amend = partial(self.amend, record) if self.amend else list
        return collect(self.paths, place, record, classes=self.classes, amend=amend)

    def _has_stops(self, scenario: Scenario) -> bool:
        return self.step and any(step.look for step in scenario.steps)

    def _stop_sim(self, record: RunRecord) -> None:
        self._reporter.on_simulated(record)
        self._reporter.on_stop(Stop(record))

    def close(self) -> None:
        """Close the cluster."""
        try:
            self._reporter.flush()
        finally:
            self._clusters.close()

    def _play_sim(self, scenario: Scenario, node_count: int, run: str) -> tuple[Result, RunRecord]:
        assert self.simulate, "a session needs `simulate` to run a scenario in the simulator"
        on_stop = self._stop_sim if self.step else None
        place, record = self.simulate(scenario, node_count, self.seed, run, on_stop=on_stop)
        if (release := record.scenario.release) != scenario.release and scenario.sandbox is None:
            self._reporter.warn(
                f"{scenario.name} runs with the election of release {release}, because it waits "
                f"for the event numbers of that release. To choose yourself, add `release: "
                f"{release}` or another version to the file."
            )
        result = self._save(place, record)
        self._reporter.on_simulated(record)
        return result, record

    def _open(self, spec: ClusterSpec) -> tuple[Cluster, Clients]:
        """Return a cluster without faults: that of the previous run if it fits, or a new one."""
        if not self._clusters.can_reuse(spec):
            self.close()
            self._clusters.open(self.paths, spec, self._reporter, keeps_disks=self.keeps_disks)
        return self._clusters.prepare_run(self._reporter)


def _outside_changes(world: WorldName) -> type[OutsideChanges] | None:
    """Return the class that records a user's Docker commands, if the nodes are containers."""
    if world != WorldName.DOCKER:
        return None
    from orchestrator.harness.outside import changes  # noqa: PLC0415 - slow to load

    return changes.OutsideChanges


def counts_for(scenario: Scenario, wanted: Sequence[int]) -> list[int]:
    """Return the cluster sizes on which to run a scenario.

    Raises:
        LabError: it is written for none of the requested sizes.
    """
    if not wanted:
        return list(scenario.node_counts)
    counts = [count for count in wanted if count in scenario.node_counts]
    if not counts:
        sizes = " or ".join(str(count) for count in scenario.node_counts)
        raise LabError(
            f"{scenario.name} is written for {sizes} nodes, not for {', '.join(map(str, wanted))}"
        )
    return counts
