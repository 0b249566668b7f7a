"""Terminal reporters for a series of runs, with one class for each style of output."""

import contextlib
from collections.abc import Callable, Iterator, Sequence
from typing import Final, Protocol

from rich.console import Console
from rich.text import Text

from orchestrator.console import report
from orchestrator.console.flow_text import transcript_of
from orchestrator.console.layout import paragraph, whole
from orchestrator.console.multi.transcript import multi_transcript_of
from orchestrator.console.narrator import Narrator
from orchestrator.console.spinner import showing_progress
from orchestrator.console.stops import Stop, show_stop, wait_at_stop
from orchestrator.results.writer import Result
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.paths import LabPaths
from paxos.checker import OK
from paxos.events import Event, event_id_of, narrate
from paxos.events.faults import OUTSIDE
from paxos.events.subject import BUILT_IN, subject_of, subject_sentence
from paxos.protocols import ProtocolName
from paxos.runner.run import RunRecord
from paxos.scenario import Scenario
from paxos.worlds import WorldName

VERDICT: Final = -1
"""The verbosity at which only the verdict is printed."""
BRIEF: Final = 0
"""The default verbosity: the message flow after the run. Higher levels print events live."""

SCREEN: Final = 45
"""The number of rows above which the message flow of a run leaves out whole ballots."""


class Series(Protocol):
    """The options and results that a reporter reads. ``Session`` documents them."""

    console: Console
    detail: int
    silent: bool
    in_full: bool
    rows: int
    alone: bool
    is_demo: bool
    name_width: int
    classes: ClassesFile | None
    results: list[Result]
    state_places: list[str]


def reporter_class(series: Series) -> type[Reporter]:
    """Choose the style of output."""
    if series.silent:
        return Reporter
    if series.detail <= VERDICT:
        return VerdictReporter
    if series.detail > BRIEF:
        return EventReporter
    if not series.rows:
        return RowReporter
    return DemoReporter if series.is_demo else FlowReporter


class Reporter:
    """The style of ``--json``: only warnings, stops and a spinner, which every style shows."""

    def __init__(self, series: Series) -> None:
        self._series = series
        self._display = contextlib.ExitStack()
        self._show: Callable[[str], None] | None = None
        self._progress_text = ""
        self._has_input = True
        self._unavailable: Sequence[str] = ()

    @property
    def _console(self) -> Console:
        return self._series.console

    def say(self, text: str, style: str = "") -> None:
        """Print a sentence that does not affect the verdict."""

    def warn(self, text: str) -> None:
        """Print a warning that affects the verdict."""
        paragraph(self._console, text, "yellow")

    def show_progress(self, text: str) -> None:
        """Replace the text of the progress display."""
        self._progress_text = text
        if self._show is not None:
            self._show(text)

    @contextlib.contextmanager
    def waiting(self, scenario: Scenario) -> Iterator[None]:
        """Show the progress of a run."""
        self._progress_text = f"{scenario.name} ..."
        with self._display:
            self._open_display()
            try:
                yield
            finally:
                self._show = None

    def _open_display(self) -> None:
        is_terse = self._series.silent or self._series.detail <= VERDICT
        self._show = self._display.enter_context(
            showing_progress(self._progress_text, console=self._console, spinner_only=is_terse)
        )

    def flush(self) -> None:
        """Print the events that have been held back."""

    def on_processes_starting(self, node_count: int) -> None:
        """Report that a cluster of local processes is being started."""

    def on_temporary_containers_starting(self, node_count: int, protocol: ProtocolName) -> None:
        """Report that containers are being started for one run."""
        kind = "new disks" if protocol == ProtocolName.MULTI else "unsafe settings"
        kind = self._series.classes.name if self._series.classes else kind
        self.say(f"Starting {node_count} temporary containers with {kind}, for this run only.")

    def on_cluster_ready(self, repairs: Sequence[str], unavailable: Sequence[str]) -> None:
        """Report the repairs before a run, and any change in the nodes that cannot take part."""
        for repair in repairs:
            self.say(f"Before the run: {repair}.")
        if unavailable and unavailable != self._unavailable:
            self._unavailable = unavailable
            for sentence in unavailable:
                self.warn(sentence)

    def on_run_start(
        self, scenario: Scenario, world: WorldName, node_count: int, total: int
    ) -> None:
        """Introduce the next run, of a series that has ``total`` runs."""

    def on_first_step(self, instances: Sequence[int]) -> None:
        """Note the instances that a run on real nodes uses."""

    def on_events(self, events: list[Event]) -> None:
        """Report the new events of real nodes."""
        if self._show is None:
            return
        for event in events:
            if event["event"] == "step_started":
                self.show_progress(narrate(event))
            elif event.get("mechanism") == OUTSIDE:
                self.say(narrate(event), "yellow")

    def on_simulated(self, record: RunRecord) -> None:
        """Report the new events of a simulated run that is over or at a stop."""

    def on_stop(self, stop: Stop) -> None:
        """Print the run up to a stop, and wait for Enter."""
        self._display.close()
        self._show_so_far(stop.record, None)
        show_stop(self._console, stop)
        try:
            if self._has_input:
                wait_at_stop(self._console, stop)
        except EOFError:
            self._has_input = False
            self.warn("The input has ended, so the scenario continues without waiting.")
        if self._show is not None:
            self._open_display()

    def on_interrupt(self, record: RunRecord, result: Result) -> None:
        """Print a run that Ctrl-C has ended."""
        self._show_so_far(record, result)
        self.say(f"Interrupted. The run so far is saved in {LabPaths.shown(result.folder)}.")

    def on_run_end(self, scenario: Scenario, record: RunRecord, result: Result) -> None:
        """Print a finished run."""

    def on_series_end(self, again: str | None) -> None:
        """Print the end of a series that has results. ``again`` is the command that repeats it."""

    def _show_so_far(self, record: RunRecord, result: Result | None) -> None:
        """Print an unfinished run. It has no result if it is at a stop."""


class VerdictReporter(Reporter):
    """The style of ``--quiet``: the verdict of the series."""

    def on_series_end(self, again: str | None) -> None:
        self._show_verdict(in_full=False, with_proof=False)

    def _show_verdict(self, *, in_full: bool, with_proof: bool) -> None:
        results = self._series.results
        classes = self._series.classes
        if self._series.alone:
            report.show_verdict(self._console, results[0], in_full=in_full, with_proof=with_proof)
        else:
            report.show_sum(self._console, results)
        subjects = [result.verdict.subject for result in results]
        if classes is not None:
            subjects = [subject_of(None, classes)]
        elections = [result.verdict.election for result in results]
        has_held = all(result.verdict.verdict == OK for result in results)
        # The reader assumes the built-in code. If safety did not hold, their edit may be the cause.
        if set(subjects) != {BUILT_IN} or any(elections) or not has_held:
            paragraph(self._console, subject_sentence(*subjects, elections=elections))


class _SummaryReporter(VerdictReporter):
    """The base of the styles that print remarks, and end with the paths and a next command."""

    def say(self, text: str, style: str = "") -> None:
        paragraph(self._console, text, style)

    def on_series_end(self, again: str | None) -> None:
        series = self._series
        console = self._console
        results = self._series.results
        console.print()
        if len(results) > 1:
            with_table = series.name_width == 0 and not series.is_demo
            report.show_results(console, results, with_table=with_table)
        report.show_places(console, results, series.state_places)
        has_details = series.in_full or any(result.exit_code for result in results)
        if has_details and not series.is_demo:
            console.print()
        self._show_verdict(in_full=series.in_full, with_proof=True)
        if again is not None:
            whole(console, f"Again: {again}")
        else:
            report.show_next(console, results)

    def _show_opening(
        self, scenario: Scenario, world: WorldName, node_count: int, *, asks: bool
    ) -> None:
        report.show_opening(self._console, scenario, world, node_count, asks=asks)
        if self._series.classes is not None:
            self.say(self._series.classes.sentence)

    def _show_closing(self, scenario: Scenario, result: Result, *, is_verbose: bool) -> None:
        series = self._series
        # The lesson describes the expected run, and may be false of any other.
        is_broken = scenario.variant is not None and series.classes is None
        has_lesson = not result.exit_code or result.caught or is_broken
        with_notice = has_lesson and (is_verbose or series.alone)
        report.show_closing(
            self._console, scenario, result, in_full=is_verbose, with_notice=with_notice
        )
        # Other runs appear only in the verdict of the series.
        if not series.alone and (is_verbose or result.exit_code):
            self._console.print()
            report.show_verdict(self._console, result, in_full=series.in_full)


class FlowReporter(_SummaryReporter):
    """The default style for one run: its message flow, after it has ended."""

    _HAS_GAP_ABOVE_FLOW = True

    def on_run_start(
        self, scenario: Scenario, world: WorldName, node_count: int, total: int
    ) -> None:
        self._show_opening(scenario, world, node_count, asks=self._series.alone)

    def on_run_end(self, scenario: Scenario, record: RunRecord, result: Result) -> None:
        self._show_below_flow(result, self._show_flow(record, result))
        self._show_closing(scenario, result, is_verbose=False)

    def _show_so_far(self, record: RunRecord, result: Result | None) -> None:
        self._show_flow(record, result)

    def _show_flow(self, record: RunRecord, result: Result | None) -> str:
        """Print the message flow of a run, and return a sentence on what it leaves out."""
        violations = result.verdict.violations if result else ()
        describe = (
            multi_transcript_of if record.scenario.protocol == ProtocolName.MULTI else transcript_of
        )
        transcript = describe(
            record.scenario,
            _events_of(record),
            self._series.rows or SCREEN,
            self._console.width,
            evidence=[violation.at for violation in violations[:1]],
            is_at_stop=result is None,
            ascii_only=self._console.options.ascii_only,
        )
        if transcript.text and self._HAS_GAP_ABOVE_FLOW:
            self._console.print()
        for row in transcript.text:
            self._console.print(row, soft_wrap=True)
        count = transcript.hidden_count
        return f"Not shown: {count:,} more message{'s' * (count > 1)} (use -v)." if count else ""

    def _show_below_flow(self, result: Result, omitted: str) -> None:
        if omitted:
            paragraph(self._console, omitted, "dim")


class DemoReporter(FlowReporter):
    """The style of ``demo``: each message flow has a numbered title and its own verdict."""

    _HAS_GAP_ABOVE_FLOW = False

    def on_run_start(
        self, scenario: Scenario, world: WorldName, node_count: int, total: int
    ) -> None:
        title = f"{len(self._series.results) + 1}/{total}  {scenario.title}"
        self._console.print()
        self._console.rule(Text(title, "bold"), align="left")

    def _show_below_flow(self, result: Result, omitted: str) -> None:
        if result.exit_code:
            super()._show_below_flow(result, omitted)
        else:
            held = f"Safety held over {result.verdict.event_count:,} events."
            paragraph(self._console, f"{held} {omitted}", "green")


class RowReporter(FlowReporter):
    """The default style for several runs: a row for each, and a flow only for an unfinished one."""

    def on_run_start(
        self, scenario: Scenario, world: WorldName, node_count: int, total: int
    ) -> None:
        pass

    def on_run_end(self, scenario: Scenario, record: RunRecord, result: Result) -> None:
        report.show_row(self._console, result, self._series.name_width)


class EventReporter(_SummaryReporter):
    """The style of ``-v``: each event, as it arrives."""

    def __init__(self, series: Series) -> None:
        super().__init__(series)
        self._narrator = Narrator(series.console, series.detail)
        self._printed_ids: set[str] = set()

    @contextlib.contextmanager
    def waiting(self, scenario: Scenario) -> Iterator[None]:
        """Show no spinner, because the events show the progress."""
        yield

    def flush(self) -> None:
        self._narrator.flush()

    def on_processes_starting(self, node_count: int) -> None:
        self.say(f"Starting {node_count} processes.", "dim")

    def on_run_start(
        self, scenario: Scenario, world: WorldName, node_count: int, total: int
    ) -> None:
        self._printed_ids.clear()
        self._show_opening(scenario, world, node_count, asks=True)

    def on_first_step(self, instances: Sequence[int]) -> None:
        self._narrator.begin(instances)

    def on_events(self, events: list[Event]) -> None:
        self._narrator.put(events)

    def on_simulated(self, record: RunRecord) -> None:
        events = _events_of(record)
        if not self._printed_ids:
            instances = [record.instances[name] for name in record.scenario.instances]
            self._narrator.begin(instances, began_ns=min(event["at_ns"] for event in events))
        self._narrator.put(
            [event for event in events if event_id_of(event) not in self._printed_ids]
        )
        self._printed_ids.update(map(event_id_of, events))

    def on_run_end(self, scenario: Scenario, record: RunRecord, result: Result) -> None:
        self.flush()
        self._show_closing(scenario, result, is_verbose=True)

    def _show_so_far(self, record: RunRecord, result: Result | None) -> None:
        self.flush()


def _events_of(record: RunRecord) -> list[Event]:
    return [event for log in record.backend.logs().values() for event in log]
