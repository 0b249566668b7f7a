"""The errors and warnings about slips in the files of a series of runs.

A slip is a likely mistake in a scenario file, such as an event pattern that can never match.
"""

import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from orchestrator.console.layout import whole
from orchestrator.console.reporters import BRIEF
from orchestrator.harness.session import Session
from orchestrator.results.stopped import StoppedResult
from orchestrator.results.writer import Place, Result, collect
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.multi_catalog import name_of
from orchestrator.scenarios.slips.results import with_errors
from orchestrator.scenarios.slips.search import slips_of_run
from orchestrator.scenarios.slips.slip import ScenarioWarning
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import wrapped
from paxos.protocols import ProtocolName
from paxos.runner.run import RunRecord
from paxos.scenario import Scenario


@dataclass(eq=False)
class SlipSearch:
    """The search for slips in each scenario of a series, before its run is saved.

    Args:
        written: the scenarios as their files have them. A run may adapt their steps.
        files: the file of each scenario, by the scenario's name.
        seed: the simulator's seed.
        classes: the user's role classes, which every node runs.

    Attributes:
        slips: the slips of each run, by its directory.
    """

    paths: LabPaths
    written: Sequence[Scenario]
    files: dict[str, Path]
    seed: int
    classes: ClassesFile | None
    slips: dict[Path, list[ScenarioWarning]] = field(default_factory=dict, init=False)

    def save(self, place: Place, record: RunRecord) -> Result:
        """Check a finished run and write its directory, with the errors of its slips."""
        name = record.scenario.name
        written = next((s for s in self.written if s.name == name), record.scenario)
        file = self.files.get(name)
        slips = slips_of_run(written, record, file)
        amend = partial(with_errors, written, slips)
        result = collect(self.paths, place, record, classes=self.classes, amend=amend)
        has_other_cause = (
            record.is_interrupted or result.first_broken or any(slip.is_error for slip in slips)
        )
        if written.protocol == ProtocolName.MULTI and result.unmet and not has_other_cause:
            from orchestrator.harness.older_election import (  # noqa: PLC0415 - slow to load
                older_election_advice,
            )

            if advice := older_election_advice(record.scenario, place.members, self.seed):
                shown = None if file is None else LabPaths.shown(file)
                slips.append(ScenarioWarning((), advice, is_note=True, file=shown))
        self.slips[result.folder] = slips
        return result

    def show(self, session: Session) -> None:
        """Print each slip once, even if the runs of several cluster sizes have it."""
        # The report of a complete run has printed each error with its expectation.
        has_reports = session.detail >= BRIEF and not session.silent
        slips = (
            slip
            for result in session.results
            for slip in self.slips[result.folder]
            if not (slip.is_error and has_reports) or isinstance(result, StoppedResult)
        )
        for warning in dict.fromkeys(slips):
            for row in wrapped(str(warning), session.console.width, later="  "):
                whole(session.console, row, "" if warning.is_note else "yellow")


def files_of(names: Iterable[str]) -> dict[str, Path]:
    """Return the files of the named scenarios. A program may also run one that has no file."""
    files = {}
    for name in names:
        with contextlib.suppress(LabError):
            file = find_scenario(name)
            files[name_of(file)] = file
    return files
