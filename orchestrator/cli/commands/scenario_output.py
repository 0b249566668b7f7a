"""The JSON and the advice that ``scenario`` and ``scenarios`` print after their runs.

The session prints each run itself.
"""

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from orchestrator.results.stopped import StoppedResult
from orchestrator.results.writer import Result
from orchestrator.scenarios.finding import has_yaml_suffix
from orchestrator.scenarios.scenario_file import ScenarioFile
from orchestrator.scenarios.slips.slip import ScenarioWarning
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.json_io import indented
from orchestrator.utils.repeat_hints import command_to_repeat
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName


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


def repeat_command(
    files: Sequence[ScenarioFile],
    counts: Sequence[int],
    variant: str | None,
    seed: int,
    classes: ClassesFile | None,
) -> str:
    """Return the command that repeats a simulated run with its seed.

    It uses the first of ``counts``. Several ``files`` stand for all scenarios of a protocol.
    """
    options = {
        "world": WorldName.SIM,
        "nodes": next(iter(counts), None),
        "variant": variant,
        "seed": seed,
        "classes": classes and classes.path,
    }
    if len(files) > 1:
        if all(file.scenario.protocol == ProtocolName.MULTI for file in files):
            return command_to_repeat(["scenarios"], {"protocol": ProtocolName.MULTI, **options})
        return command_to_repeat(["scenarios"], options, target="scenarios")
    name = files[0].argument
    if has_yaml_suffix(name):
        # No make target takes a file. Resolve links, because `logs/latest` will soon point to
        # another run.
        return command_to_repeat(["scenario", os.path.relpath(os.path.realpath(name))], options)
    # make would take the first part of a name with a slash for a directory.
    target = None if "/" in name else f"scenario-{name}"
    return command_to_repeat(["scenario", name], options, target=target)
