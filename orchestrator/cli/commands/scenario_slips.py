"""The errors and warnings about slips in the files of a series of runs.

A slip is a likely mistake in a scenario file, such as an event pattern that can never match.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from orchestrator.console.layout import whole
from orchestrator.console.reporters import BRIEF
from orchestrator.harness.older_election import older_election_advice
from orchestrator.harness.session import Session
from orchestrator.harness.simulator import DryRun
from orchestrator.results.stopped import StoppedResult
from orchestrator.results.writer import Result
from orchestrator.scenarios.slips.results import with_errors
from orchestrator.scenarios.slips.search import slips_of_run
from orchestrator.scenarios.slips.slip import ScenarioWarning
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import wrapped
from paxos.runner.run import RunRecord
from paxos.scenario import Finding, Scenario


@dataclass(frozen=True, slots=True)
class _SearchedRun:
    """The slips of a run, and what a dry run needs to repeat it."""

    slips: list[ScenarioWarning]
    scenario: Scenario
    members: tuple[str, ...]


@dataclass(eq=False)
class SlipSearch:
    """The search for slips in each scenario of a series.

    Args:
        written: the scenarios as their files have them. A run may adapt their steps.
        files: the file of each scenario, by the scenario's name.
        seed: the simulator's seed.
        dry_run: tries a failed scenario of Multi-Paxos with an older election.
    """

    written: Sequence[Scenario]
    files: dict[str, Path]
    seed: int
    dry_run: DryRun
    _runs: dict[str, _SearchedRun] = field(default_factory=dict, init=False)

    def amend(self, record: RunRecord, findings: list[Finding]) -> list[Finding]:
        """Search a finished run, and mark each expectation that has an error as not met."""
        name = record.scenario.name
        written = next((s for s in self.written if s.name == name), record.scenario)
        slips = slips_of_run(written, record, self.files.get(name))
        self._runs[record.run] = _SearchedRun(slips, record.scenario, record.backend.members)
        return with_errors(written, slips, findings)

    def slips_of(self, result: Result) -> list[ScenarioWarning]:
        """Return the slips of a saved run, with a note if it failed only for its election."""
        run = self._runs[result.folder.name]
        has_other_cause = result.first_broken or any(slip.is_error for slip in run.slips)
        if not result.unmet or has_other_cause:
            return run.slips
        advice = older_election_advice(run.scenario, run.members, self.seed, self.dry_run)
        if not advice:
            return run.slips
        file = self.files.get(run.scenario.name)
        shown = None if file is None else LabPaths.shown(file)
        return [*run.slips, ScenarioWarning((), advice, is_note=True, file=shown)]


def show_slips(session: Session, slips: Mapping[Path, Sequence[ScenarioWarning]]) -> None:
    """Print each slip once, even if the runs of several cluster sizes have it.

    Args:
        slips: the slips of each run, by its directory.
    """
    # The report of a complete run has printed each error with its expectation.
    has_reports = session.detail >= BRIEF and not session.silent
    unprinted = (
        slip
        for result in session.results
        for slip in slips[result.folder]
        if not (slip.is_error and has_reports) or isinstance(result, StoppedResult)
    )
    for warning in dict.fromkeys(unprinted):
        for row in wrapped(str(warning), session.console.width, later="  "):
            whole(session.console, row, "" if warning.is_note else "yellow")
