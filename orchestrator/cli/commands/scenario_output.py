"""The text and JSON that the scenario commands print before and after their runs.

The session prints each run itself.
"""

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from orchestrator.admin.live_session import print_paragraphs
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.cli.commands.scenario_cluster import current_with_other_code
from orchestrator.cli.commands.scenario_plan import Plan
from orchestrator.console.layout import paragraph
from orchestrator.console.report import show_caught, show_next, show_places
from orchestrator.console.reporters import BRIEF
from orchestrator.harness.classes_preflight import advice, pass_caveat
from orchestrator.harness.planned_run import PlannedRun
from orchestrator.harness.session import Session
from orchestrator.results.stopped import StoppedResult
from orchestrator.results.writer import Result
from orchestrator.scenarios.multi_catalog import multi_paths
from orchestrator.scenarios.slips.slip import ScenarioWarning
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.json_io import indented
from orchestrator.utils.repeat_hints import command_to_repeat

_FILE_SUFFIXES: Final = (".yaml", ".yml")
_INTRODUCTION: Final = (
    "Consensus means that several computers agree on one value, even if some crash or\n"
    "messages are lost. Paxos does it in two phases, Prepare and Accept; each needs a\n"
    "majority. Once a value is chosen, no other can be chosen in the same instance."
)
_MULTI_INTRODUCTION: Final = (
    "Multi-Paxos builds a replicated log. Each slot is one instance of Paxos, and "
    "every node applies the slots in order to its own key-value store."
)


def show_demo_introduction(session: Session, node_count: int, *, is_multi: bool) -> None:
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


def show_notices(notices: Sequence[str]) -> None:
    """Print each notice once, at every verbosity. Empty notices are left out."""
    print_paragraphs(*dict.fromkeys(notices), aside=True)


def show_plan(session: Session, plan: Plan, seed: int | None) -> None:
    """Print the simulator's seed, and each of the plan's remarks once."""
    if seed is not None:
        session.say(f"Seed {seed}.")
    for remark in dict.fromkeys(plan.remarks):
        session.say(remark)


def show_classes_advice(session: Session, classes: ClassesFile) -> None:
    """Tell the author of the classes what to do after a failure, or how little a pass proves."""
    failed = [result for result in session.results if result.exit_code]
    if not failed:
        paragraph(session.console, pass_caveat(classes))
    elif text := advice(classes, failed[0]):
        paragraph(session.console, text, "yellow")


def show_broken_summary(session: Session, detail: int) -> None:
    """Print which broken variants the checker caught, and where their runs are saved."""
    show_caught(session.console, session.results, with_table=detail > BRIEF)
    if detail >= BRIEF and session.results:
        show_places(session.console, session.results, [])
        show_next(session.console, [result for result in session.results if not result.caught])


def print_results_json(
    results: Sequence[Result],
    warnings: Mapping[Path, Sequence[ScenarioWarning]],
    seed: int | None,
    classes: ClassesFile | None,
) -> None:
    """Print the JSON of ``scenario`` and ``scenarios``.

    Args:
        warnings: the likely mistakes in each run's scenario file, by the run's directory.
    """
    entries: list[dict[str, Any]] = [
        {
            **result.verdict.as_json(),
            "folder": str(result.folder),
            "figures": result.figures,
            "elapsed_s": round(result.elapsed_s, 3),
            **({} if seed is None else {"seed": seed}),
            **classes_field(classes),
            "exit_code": result.exit_code,
            "timed_out": isinstance(result, StoppedResult) and result.timed_out,
            "warnings": [warning.as_json() for warning in warnings[result.folder]],
        }
        for result in results
    ]
    print(indented(entries))


def print_broken_json(results: Sequence[Result]) -> None:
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


def name_column_width(runs: Sequence[PlannedRun]) -> int:
    """Return the width that aligns the rows of results, which start with the name and the size."""
    return max(len(f"{run.scenario.name}, {run.spec.node_count} nodes") for run in runs)


def repeat_command(
    names: Sequence[str],
    counts: Sequence[int],
    variant: str | None,
    seed: int,
    classes: ClassesFile | None,
) -> str:
    """Return the command that repeats a simulated run with its seed.

    It uses the first of ``counts``. Several ``names`` stand for all scenarios of a protocol.
    """
    options = {
        "world": "sim",
        "nodes": next(iter(counts), None),
        "variant": variant,
        "seed": seed,
        "classes": classes and classes.path,
    }
    if len(names) > 1:
        if set(names) <= multi_paths().keys():
            return command_to_repeat(["scenarios"], {"protocol": "multi", **options})
        return command_to_repeat(["scenarios"], options, target="scenarios")
    name = names[0]
    if name.lower().endswith(_FILE_SUFFIXES):
        # No make target takes a file. Resolve links, because `logs/latest` will soon point to
        # another run.
        return command_to_repeat(["scenario", os.path.relpath(os.path.realpath(name))], options)
    # make would take the first part of a name with a slash for a directory.
    target = None if "/" in name else f"scenario-{name}"
    return command_to_repeat(["scenario", name], options, target=target)
