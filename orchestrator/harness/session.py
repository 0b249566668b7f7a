"""Runs scenarios for the command line: opens the cluster, runs each one and prints the result."""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Final

from rich.status import Status
from rich.text import Text

from orchestrator.backends._reused_disks import ReusedDisks
from orchestrator.backends.base import Cluster, Sink, Unsafe
from orchestrator.backends.docker._containers import containers_protocol
from orchestrator.backends.readiness import make_whole
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.console import report
from orchestrator.console._flow_text import transcript_of
from orchestrator.console._multi.transcript import multi_transcript_of
from orchestrator.console._stops import Stop, show_stop, wait_at_stop
from orchestrator.console.narrator import Narrator, make_console
from orchestrator.harness._errors import RunAborted
from orchestrator.harness.preflight import ONLY_VIRTUAL, NodesUnavailable, cast, is_virtual
from orchestrator.harness.runner import Runner
from orchestrator.results._announcements import Announcement, announcing
from orchestrator.results._scenario_faults import sharing_faults
from orchestrator.results._stopped import StoppedResult
from orchestrator.results.writer import Result, collect, new_run_name
from orchestrator.utils._classes_file import ClassesFile
from orchestrator.utils._protocol_errors import need_single
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.utils.signals import UNDONE, braked
from paxos._protocols import MULTI
from paxos._renamed import RenamedMethods, old_method
from paxos.events import Line, line_id, narrate
from paxos.events._faults import OUTSIDE
from paxos.events._subject import subject_of, subject_sentence
from paxos.lab._timeouts import is_timeout
from paxos.lab.run import RunRecord
from paxos.scenario import Scenario

VERDICT: Final = -1
"""The verbosity at which only the verdict is printed."""
BRIEF: Final = 0
"""The default verbosity: the message flow after the run. Higher levels print events live."""

SCREEN: Final = 45
"""The number of rows above which the message flow of a run leaves out whole ballots."""

_FAILED_STARTS_COUNT: Final = 3
"""A series stops when this many runs in a row could not start."""


@dataclass(eq=False)
class Session(RenamedMethods):
    """A series of runs. It keeps a cluster open while consecutive scenarios need the same one.

    Args:
        detail: the verbosity: ``VERDICT``, ``BRIEF``, 1 for every event with details, or 2 for
            internal events too.
        in_full: print every verdict rule by rule, not only in the final table.
        rows: the number of rows above which a message flow is shortened. With 0, each run
            gets a single row.
        alone: there is only one run, and :func:`show_end` prints its verdict last.
        seed: the seed of all randomness in the simulator. Real nodes do not use it.
        keeps_disks: keep the disks of local processes for inspection.
        is_demo: each run has a numbered title and its own verdict, and no table follows.
        step: wait for Enter after each step that has ``look``.
        classes: the user's role classes, which every node runs.
    """

    places: Places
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

    def __post_init__(self) -> None:
        self.name_width = 0
        self._planned_count = 1
        self._is_interrupted = False
        self._has_input = True
        # The IDs of the events of the current simulated run that `-v` has printed.
        self._narrated: set[str] = set()
        self.console = make_console(stderr=self.silent)
        self.results: list[Result] = []
        self.state_places: list[str] = []
        is_printed = not self.silent and self.detail > BRIEF
        self._narrator = Narrator(self.console, self.detail) if is_printed else None
        self._warned: list[str] = []
        self._outdated = ""
        self._not_run: list[str] = []
        self._status: Status | None = None
        self._key: tuple[str, int, Unsafe] | None = None
        self._cluster: Cluster | None = None
        self._clients: Clients | None = None

    def say(self, text: str, style: str = "") -> None:
        """Print a sentence, unless the output is JSON or only the verdict was requested."""
        if not self.silent and self.detail > VERDICT:
            report.paragraph(self.console, text, style)

    def run_series(self, plays: Sequence[tuple[Scenario, str, int]]) -> None:
        """Run scenarios in order. If there are several, skip those that need an unavailable node.

        A series continues after a timeout or a failed control call. :func:`show_end` reports them.

        Raises:
            LabError: the first scenario cannot run for a reason that a retry would not fix, such as
                a missing cluster, or every scenario was skipped.
        """
        ways_out = []
        failed_starts = 0
        self._planned_count = len(plays)
        for play in plays:
            name = play[0].name
            if failed_starts == _FAILED_STARTS_COUNT:
                self._not_run.append(name)
                continue
            try:
                self.run_and_print(*play)
                failed_starts = 0
            except NodesUnavailable as unavailable:
                if len(plays) == 1:
                    raise
                self._warn(f"Skipped: {unavailable.lack}")
                ways_out.append(unavailable.way_out)
            except LabError as error:
                may_pass = is_timeout(error) or isinstance(error.__cause__, NodeSilent)
                if len(plays) == 1 or self._is_interrupted or not (may_pass or self.results):
                    raise
                why = "timed out before its first step" if is_timeout(error) else "did not run"
                self._warn(f"{name} {why}: {error}")
                self._not_run.append(name)
                failed_starts += 1
                self.close()
        if ways_out:
            summary = f"{len(ways_out)} of {len(plays)} scenarios were skipped. {ways_out[0]}"
            if not self.results:
                raise LabError(summary)
            self._warn(summary)

    def _warn(self, text: str) -> None:
        """Print a warning that affects the verdict. With JSON output, it goes to stderr."""
        report.paragraph(self.console, text, "yellow")

    def run_and_print(self, scenario: Scenario, world: str, node_count: int) -> Result:
        """Run one scenario, check its log, and print the result.

        Raises:
            LabError: the cluster cannot run it.
            KeyboardInterrupt: it was interrupted. The run so far is saved like any other.
        """
        is_shown = not self.silent and self.detail > (VERDICT if self.rows else BRIEF)
        is_brief_demo = self.is_demo and self.detail == BRIEF
        if is_shown and is_brief_demo:
            title = f"{len(self.results) + 1}/{self._planned_count}  {scenario.title}"
            self.console.print()
            self.console.rule(Text(title, "bold"), align="left")
        elif is_shown:
            asks = self.alone or self.detail > BRIEF
            report.show_opening(self.console, scenario, world, node_count, asks=asks)
            if self.classes is not None:
                self.say(self.classes.sentence)
        if self.step and not self._has_stops(scenario):
            self._warn(
                f"{scenario.name} marks no place to stop, so it runs without waiting. "
                "To mark one, add `look: SENTENCE` to a step."
            )
        with self._waiting(scenario):
            scenario = self._with_election(scenario, world, node_count)
            result, record = self._run_and_save(scenario, world, node_count)
        self.results.append(result)
        if self._narrator is not None:
            self._narrator.flush()
        elif is_shown:
            hidden = self._print_flow(record, result)
            if is_brief_demo and not result.exit_code:
                held = f"Safety held over {result.verdict.event_count:,} events."
                report.paragraph(self.console, f"{held} {hidden}", "green")
            elif hidden:
                report.paragraph(self.console, hidden, "dim")
        if is_shown:
            # The lesson describes the expected run, and may be false of any other.
            is_broken = scenario.variant is not None and self.classes is None
            has_lesson = not result.exit_code or result.caught or is_broken
            report.show_closing(
                self.console,
                scenario,
                result,
                in_full=self.detail > BRIEF,
                with_notice=has_lesson and (self.detail > BRIEF or self.alone),
            )
            if not self.alone and (self.detail > BRIEF or result.exit_code):
                # Runs that went well appear only in the final table.
                self.console.print()
                report.show_verdict(self.console, result, in_full=self.in_full)
        elif not self.silent and self.detail == BRIEF:
            report.show_row(self.console, result, self.name_width)
        return result

    def _with_election(self, scenario: Scenario, world: str, node_count: int) -> Scenario:
        """Decide which election a Multi-Paxos scenario uses, and say if it is the older one."""
        if scenario.protocol != MULTI.name:
            return scenario
        from orchestrator.backends._election import decide_election  # noqa: PLC0415 - slow to load

        seed = self.seed if world == "sim" else None
        decided, notice = decide_election(scenario, node_count, seed)
        if notice:
            self._warn(notice)
        return decided

    def _run_and_save(
        self, scenario: Scenario, world: str, node_count: int
    ) -> tuple[Result, RunRecord]:
        """Run a scenario on the cluster that it needs, then save and check its log."""
        run = new_run_name(self.places, scenario.name)
        if world == "sim":
            return self._play_sim(scenario, node_count, run)
        if any(is_virtual(step.action) for step in scenario.steps):
            raise LabError(ONLY_VIRTUAL)
        unsafe = self._unsafe_for(scenario, node_count)
        cluster, clients = self._open(world, node_count, unsafe)
        scenario = cast(scenario, cluster.roster)
        with (
            braked() as brake,
            announcing(
                self.places, scenario, run, world, cluster.members, self.classes
            ) as announcement,
            self._event_sink(world, node_count, unsafe, announcement) as sink,
        ):
            on_stop = self._stop if self._has_stops(scenario) else None
            runner = _runner_class(world)(cluster, clients, sink, on_stop=on_stop)
            try:
                record, aborted = runner.record_run(scenario, run, self._begin, brake), None
            except RunAborted as error:
                record, aborted = error.record, error
            finally:
                self._is_interrupted = brake.is_on
            result = collect(self.places, cluster, record, classes=self.classes)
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
            if self._narrator is not None:
                self._narrator.flush()
            elif self.detail == BRIEF and not self.silent:
                self._print_flow(record, result)
            self.say(f"Interrupted. The run so far is saved in {Places.shown(result.folder)}.")
            raise KeyboardInterrupt(UNDONE)
        if self.alone or not unsafe or isinstance(unsafe, ReusedDisks):
            # In a series, an unsafe run has its own disks, which no command reads.
            self.state_places.append(cluster.state_place + self._reading(world, node_count, unsafe))
        return result, record

    def _unsafe_for(self, scenario: Scenario, _node_count: int, /) -> Unsafe:
        """Return the settings of the cluster on which a scenario runs."""
        return Unsafe.of(scenario).with_classes(self.classes)

    def _reading(self, world: str, node_count: int, unsafe: Unsafe) -> str:
        """Return the hint for reading the disks."""
        if unsafe:
            return ""
        size = "" if node_count == DEFAULT_NODE_COUNT else f" NODES={node_count}"
        return f"; `make state{' WORLD=local' if world == 'local' else ''}{size}` reads them"

    def _has_stops(self, scenario: Scenario) -> bool:
        return self.step and any(step.look for step in scenario.steps)

    def _stop(self, stop: Stop) -> None:
        """Print the run up to a stop, and wait for Enter."""
        if self._status is not None:
            self._status.stop()
        if self._narrator is not None:
            self._narrator.flush()
        elif self.detail == BRIEF and not self.silent:
            self._print_flow(stop.record, None)
        show_stop(self.console, stop)
        try:
            if self._has_input:
                wait_at_stop(self.console, stop)
        except EOFError:
            self._has_input = False
            self._warn("The input has ended, so the scenario continues without waiting.")
        if self._status is not None:
            self._status.start()

    def _stop_sim(self, record: RunRecord) -> None:
        self._narrate_sim(record)
        self._stop(Stop(record))

    def _print_flow(self, record: RunRecord, result: Result | None) -> str:
        """Print the message flow of a run, and return a sentence on what it leaves out.

        Args:
            result: ``None`` if the run is at a stop.
        """
        violations = result.verdict.violations if result else ()
        describe = multi_transcript_of if record.scenario.protocol == "multi" else transcript_of
        transcript = describe(
            record.scenario,
            [line for own in record.world.logs().values() for line in own],
            self.rows or SCREEN,
            self.console.width,
            evidence=[violation.at for violation in violations[:1]],
            is_at_stop=result is None,
            ascii_only=self.console.options.ascii_only,
        )
        if transcript.text and not self.is_demo:
            self.console.print()
        for row in transcript.text:
            self.console.print(row, soft_wrap=True)
        count = transcript.hidden_count
        return f"Not shown: {count:,} more message{'s' * (count > 1)} (use -v)." if count else ""

    @contextlib.contextmanager
    def _waiting(self, scenario: Scenario) -> Iterator[None]:
        """Show a spinner on a terminal, unless events are printed as they arrive."""
        if self._narrator is not None:
            yield
            return
        try:
            with self.console.status(f"{scenario.name} ...") as self._status:
                yield
        finally:
            self._status = None

    def close(self) -> None:
        """Close the cluster."""
        try:
            if self._narrator is not None:
                self._narrator.flush()
        finally:
            if self._clients is not None:
                self._clients.close()
            if self._cluster is not None:
                self._cluster.close()
            self._key = self._cluster = self._clients = None

    def _play_sim(self, scenario: Scenario, node_count: int, run: str) -> tuple[Result, RunRecord]:
        from orchestrator.harness.simulation import play_sim  # noqa: PLC0415 - loaded only if used

        self._narrated.clear()
        on_stop = self._stop_sim if self.step else None
        place, record = play_sim(
            scenario, node_count, self.seed, run, on_stop=on_stop, classes=self.classes
        )
        result = collect(self.places, place, record, classes=self.classes)
        self._narrate_sim(record)
        return result, record

    def _narrate_sim(self, record: RunRecord) -> None:
        """Print the new events of a simulated run that is over or at a stop, in virtual time."""
        if self._narrator is None:
            return
        lines = [line for own in record.world.logs().values() for line in own]
        if not self._narrated:
            named = [record.instances[name] for name in record.scenario.instances]
            self._narrator.begin(named, began_ns=min(line["at_ns"] for line in lines))
        self._narrator.put([line for line in lines if line_id(line) not in self._narrated])
        self._narrated.update(map(line_id, lines))

    @contextlib.contextmanager
    def _event_sink(
        self, world: str, node_count: int, unsafe: Unsafe, announcement: Announcement
    ) -> Iterator[Sink]:
        """Yield the receiver of a run's events, which also informs the web UI and ``logs``."""

        def show(lines: list[Line]) -> None:
            announcement.add_events(lines)
            self._on_events(lines)

        if unsafe and not isinstance(unsafe, ReusedDisks):
            # The run has a cluster of its own, which `logs` does not follow.
            yield show
            return
        with sharing_faults(self.places, world, node_count, is_unsafe=bool(unsafe)) as share:

            def receive(lines: list[Line]) -> None:
                share(lines)
                show(lines)

            yield receive

    def _on_events(self, lines: list[Line]) -> None:
        if self._narrator is not None:
            self._narrator.put(lines)
        elif self._status is not None:
            for line in lines:
                if line["event"] == "step_started":
                    self._status.update(Text(narrate(line)))
                elif line.get("mechanism") == OUTSIDE:
                    self.say(narrate(line), "yellow")

    def _begin(self, instances: Sequence[int]) -> None:
        if self._narrator is not None:
            self._narrator.begin(instances)

    def _open(self, world: str, node_count: int, unsafe: Unsafe) -> tuple[Cluster, Clients]:
        key = (world, node_count, unsafe)
        # A cluster with disk faults is used for one run only.
        if self._key != key or unsafe.apart:
            self.close()
            if world == "local" and self.detail > BRIEF:
                self.say(f"Starting {node_count} processes.", "dim")
            self._cluster = self._make(world, node_count, unsafe)
            self._clients = Clients(self._cluster)
            self._key = key
        assert self._cluster is not None, "the cluster must be open by now"
        assert self._clients is not None, "an open cluster must have clients"
        try:
            repairs = make_whole(self._cluster, self._clients)
        except NodeSilent as silent:
            raise LabError(f"the run could not start: {silent}") from silent
        for done in repairs:
            self.say(f"Before the run: {done}.")
        lacks = self._cluster.roster.sentences()
        if lacks and lacks != self._warned:
            self._warned = lacks
            for sentence in lacks:
                self._warn(sentence)
        return self._cluster, self._clients

    def _make(self, world: str, node_count: int, unsafe: Unsafe) -> Cluster:
        if world == "local":
            from orchestrator.backends.local.cluster import LocalCluster  # noqa: PLC0415 - loaded only if used

            cluster = LocalCluster(self.places, node_count, unsafe, keeps_disks=self.keeps_disks)
            # Set before opening, so that close() stops the nodes if the start fails half-way.
            self._cluster = cluster
            cluster.open()
            return cluster
        return self._make_containers(node_count, unsafe)

    def _make_containers(self, node_count: int, unsafe: Unsafe) -> Cluster:
        from orchestrator.backends.docker import _container_code, _throwaway  # noqa: PLC0415
        from orchestrator.backends.docker import _tracked_cluster as tracked  # noqa: PLC0415

        cluster: tracked.TrackedCluster
        if unsafe and not isinstance(unsafe, ReusedDisks):
            kind = "new disks" if unsafe.protocol == MULTI.name else "unsafe settings"
            kind = self.classes.name if self.classes else kind
            self.say(f"Starting {node_count} temporary containers with {kind}, for this run only.")
            cluster = tracked.TrackedUnsafeCluster(self.places, node_count, unsafe, self._show)
        else:
            if not unsafe and containers_protocol(node_count) == MULTI.name:
                need_single(
                    "a single-decree scenario",
                    MULTI.name,
                    "run it on local processes (WORLD=local)",
                )
            if (outdated := _container_code.containers_warning(node_count, unsafe)) not in {
                "",
                self._outdated,
            }:
                self._outdated = outdated
                self._warn(outdated)
            layout = _throwaway.layout_for(node_count, unsafe)
            cluster = tracked.TrackedCluster(self.places, node_count, layout=layout)
        cluster.track()
        return cluster

    def _show(self, progress: str) -> None:
        if self._status is not None:
            self._status.update(Text(progress))

    play_all = old_method(run_series)
    play = old_method(run_and_print)


def _runner_class(world: str) -> type[Runner]:
    if world != "docker":
        return Runner
    from orchestrator.harness._outside.runner import ReconcilingRunner  # noqa: PLC0415 - slow to load

    return ReconcilingRunner


def show_end(session: Session, again: str | None = None) -> int:
    """Print the paths, the overall verdict and a next command. Return the overall exit code.

    Args:
        again: the command that repeats the run exactly, if there is one.
    """
    results, console = session.results, session.console
    if not session.silent and results:
        is_printed = session.detail > VERDICT
        if is_printed:
            console.print()
            if len(results) > 1:
                with_table = session.name_width == 0 and not session.is_demo
                report.show_results(console, results, with_table=with_table)
            report.show_places(console, results, session.state_places)
            has_details = session.in_full or any(result.exit_code for result in results)
            if has_details and not session.is_demo:
                console.print()
        if session.alone:
            report.show_verdict(
                console, results[0], in_full=session.in_full and is_printed, with_proof=is_printed
            )
        else:
            report.show_sum(console, results)
        subjects = [result.verdict.subject for result in results]
        if session.classes is not None:
            subjects = [subject_of(None, session.classes)]
        report.paragraph(console, subject_sentence(*subjects))
        if is_printed and session._outdated:
            # Repeated, because the verdict is about that older code.
            session._warn(session._outdated)
        if is_printed and again is not None:
            report.whole(console, f"Again: {again}")
        elif is_printed:
            report.show_next(console, results)
    return _exit_code(session)


def _exit_code(session: Session) -> int:
    """Name the scenarios that did not run, and return the worst exit code of the series."""
    codes = {result.exit_code for result in session.results}
    if names := session._not_run:
        session._warn(f"{len(names)} of {session._planned_count} did not run: {', '.join(names)}.")
        codes.add(2)
    return next((code for code in (1, 2, 3) if code in codes), 0)


def counts_for(scenario: Scenario, wanted: Sequence[int]) -> list[int]:
    """Return the cluster sizes on which to run a scenario.

    Raises:
        LabError: it is written for none of the requested sizes.
    """
    if not wanted:
        return list(scenario.node_counts)
    found = [count for count in wanted if count in scenario.node_counts]
    if not found:
        sizes = " or ".join(str(count) for count in scenario.node_counts)
        raise LabError(
            f"{scenario.name} is written for {sizes} nodes, not for {', '.join(map(str, wanted))}"
        )
    return found
