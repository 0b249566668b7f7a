"""The commands that run a fixed set of scenarios on local processes: ``demo`` and ``broken``."""

import contextlib
from collections.abc import Sequence
from typing import Final

from orchestrator.admin.live_session import borrowed, print_paragraphs
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.cli import other_parts
from orchestrator.cli.commands.scenario_cluster import current_with_other_code
from orchestrator.console.report import show_caught, show_next, show_places
from orchestrator.console.reporters import BRIEF
from orchestrator.harness.planned_run import PlannedRun, plan_run
from orchestrator.harness.session import Session, counts_for
from orchestrator.results.writer import Result
from orchestrator.scenarios.catalog import broken_names
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.multi_catalog import broken_multi_names
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible
from paxos.protocols import ProtocolName
from paxos.scenario import Scenario
from paxos.worlds import WorldName

_INTRODUCTION: Final = (
    "Consensus means that several computers agree on one value, even if some crash or\n"
    "messages are lost. Paxos does it in two phases, Prepare and Accept; each needs a\n"
    "majority. Once a value is chosen, no other can be chosen in the same instance."
)
_MULTI_INTRODUCTION: Final = (
    "Multi-Paxos builds a replicated log. Each slot is one instance of Paxos, and "
    "every node applies the slots in order to its own key-value store."
)


def run_demo(names: Sequence[str], node_count: int, detail: int) -> int:
    """Run the demo's scenarios on local processes, and return the exit code.

    Raises:
        LabError: a scenario does not support ``node_count`` nodes.
    """
    scenarios = [read_scenario(find_scenario(name)) for name in names]
    is_multi = any(scenario.protocol == ProtocolName.MULTI for scenario in scenarios)
    runs = _plan_demo(scenarios, node_count, is_multi=is_multi)
    session = Session(
        LabPaths.from_environment(), detail, is_demo=True, dry_run=other_parts.dry_run
    )
    _show_introduction(session, node_count, is_multi=is_multi)
    borrowed_cluster = borrowed(session.paths, [(WorldName.LOCAL, node_count)])
    with interruptible(), borrowed_cluster, contextlib.closing(session):
        session.run_series(runs)
        exit_code = session.show_end()
    if exit_code == 0 and not is_multi:
        session.say("Then: `make demo PROTOCOL=multi` shows a replicated log.")
    return exit_code


def _plan_demo(
    scenarios: Sequence[Scenario], node_count: int, *, is_multi: bool
) -> list[PlannedRun]:
    """Plan one run of each scenario on local processes.

    Raises:
        LabError: a scenario does not support ``node_count`` nodes.
    """
    for scenario in scenarios:
        try:
            counts_for(scenario, [node_count])
        except LabError as error:
            advice = "`make scenario-sizes` compares clusters of 3, 5, 7 and 9"
            if is_multi:
                advice = "run `make demo PROTOCOL=multi`"
            raise LabError(f"{error}; {advice}") from error
    return [plan_run(scenario, WorldName.LOCAL, node_count) for scenario in scenarios]


def _show_introduction(session: Session, node_count: int, *, is_multi: bool) -> None:
    """Say which nodes the demo uses, and explain the terms in its output."""
    if current := current_with_other_code(session.paths):
        print_paragraphs(
            f"Not using the current cluster ({describe_cluster(current.spec)}), because the demo always "
            "runs the built-in code on local processes.",
            aside=True,
        )
    session.say(_MULTI_INTRODUCTION if is_multi else _INTRODUCTION)
    terms = (
        "Each part starts with empty disks."
        if is_multi
        else "An instance is one independent decision."
    )
    session.say(
        f"Below, n1 to n{node_count} are real processes with disks. {terms} A ballot (proposal "
        f"number) such as 2.n{node_count} is round 2 of proposer n{node_count}.",
        "dim",
    )


def run_broken(detail: int, *, as_json: bool, protocol: ProtocolName = ProtocolName.SINGLE) -> int:
    """Run every scenario of a broken variant. Return 0 if each violation was caught."""
    names = broken_multi_names() if protocol == ProtocolName.MULTI else broken_names()
    scenarios = [read_scenario(find_scenario(name)) for name in names]
    # Group the runs by the rule that their variant violates.
    scenarios.sort(key=lambda scenario: (scenario.breaks or "", scenario.name))
    runs = [plan_run(scenario, WorldName.LOCAL, scenario.node_counts[0]) for scenario in scenarios]
    session = Session(
        LabPaths.from_environment(), detail, silent=as_json, rows=0, keeps_disks=False
    )
    session.align_rows(runs)
    with interruptible(), contextlib.closing(session):
        session.run_series(runs)
        if not as_json:
            _show_broken_summary(session, detail)
    if as_json:
        _print_broken_json(session.results)
    return _broken_exit_code(session.results, len(runs))


def _show_broken_summary(session: Session, detail: int) -> None:
    """Print which broken variants the checker caught, and where their runs are saved."""
    show_caught(session.console, session.results, with_table=detail > BRIEF)
    if detail >= BRIEF and session.results:
        show_places(session.console, session.results, [])
        show_next(session.console, [result for result in session.results if not result.caught])


def _print_broken_json(results: Sequence[Result]) -> None:
    """Print the JSON of ``broken``."""
    entries = [
        {
            "scenario": result.scenario,
            "breaks": result.breaks,
            "first": result.first_broken,
            "caught": result.caught,
            "folder": str(result.folder),
        }
        for result in results
    ]
    print(indented(entries))


def _broken_exit_code(results: Sequence[Result], planned_count: int) -> int:
    """Return 0 if every violation was caught, 1 if a complete run missed one, and otherwise 2."""
    if any(not result.caught and result.exit_code != 2 for result in results):
        return 1
    # Any scenario whose violation was not caught was aborted or did not start.
    return 0 if sum(result.caught for result in results) == planned_count else 2
