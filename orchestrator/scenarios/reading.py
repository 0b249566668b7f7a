"""Reading a scenario file. Errors give the file and line."""

import contextlib
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from orchestrator.scenarios.cache import CacheEntry
from orchestrator.scenarios.multi_catalog import name_of
from orchestrator.utils.errors import LabError
from paxos.limits import MAX_ERROR_COUNT, shortened
from paxos.runner.recipe_commands import read_sandbox_field
from paxos.scenario import Path as DataPath
from paxos.scenario import Scenario, ScenarioError, parse
from paxos.scenario.reading import NoTextError


def read_scenario(path: Path) -> Scenario:
    """Read a scenario file.

    Raises:
        LabError: as :func:`read_with_data`.
    """
    return read_with_data(path)[0]


def read_with_data(path: Path) -> tuple[Scenario, dict[str, Any]]:
    """Read a scenario file, and return the scenario and its plain data.

    Raises:
        LabError: the file is unreadable or invalid. The message has one ``file:line: reason``
            row for each mistake.
    """
    cached = CacheEntry(path)
    if data := cached.read():
        # An error needs the file's line numbers, so the file is then parsed again.
        with contextlib.suppress(ScenarioError):
            return parse(name_of(path), data), data
    scenario, data = _parse_file(path)
    cached.write(data)
    return scenario, data


def _parse_file(path: Path) -> tuple[Scenario, dict[str, Any]]:
    # Imported here because the YAML library slows down the start of every command.
    from orchestrator.scenarios.yaml_parser import Document  # noqa: PLC0415

    string_paths: set[DataPath] = set()
    try:
        document = Document(path)
        while True:
            data = document.plain(string_paths)
            try:
                return _validated(parse(name_of(path), data)), data
            except ScenarioError as error:
                errors = [error, *error.others]
                new_paths = _numbers_to_reread(errors, document.spellings) - string_paths
                if not new_paths:
                    raise LabError(_report(path, errors, document.line_of)) from error
                string_paths |= new_paths
    except RecursionError as error:
        raise LabError(
            f"{path}:1: the YAML is nested too deeply, or an alias refers to itself"
        ) from error


def _validated(scenario: Scenario) -> Scenario:
    """Validate the ``sandbox`` field, which the scenario parser keeps as plain data."""
    if scenario.sandbox is not None:
        read_sandbox_field(scenario, min(scenario.node_counts))
    return scenario


def _report(path: Path, errors: list[ScenarioError], line_of: Callable[[DataPath], int]) -> str:
    """Return one row for each of the first mistakes in a file."""
    first = sorted(errors, key=lambda error: line_of(error.path))[:MAX_ERROR_COUNT]
    lines = [f"{path}:{line_of(error.path)}: {shortened(str(error))}" for error in first]
    if len(errors) >= MAX_ERROR_COUNT:
        lines.append(f"{path}: stopped after {MAX_ERROR_COUNT} mistakes; there may be more")
    return "\nerror: ".join(lines)


def _numbers_to_reread(
    errors: Iterable[ScenarioError], spellings: dict[DataPath, str]
) -> set[DataPath]:
    """Return the paths of numbers to reread as strings: `value: 1_000`, not `timeout_ms: 1_000`.

    An event pattern accepts both numbers and strings. A value in a pattern becomes a string if
    the same spelling is used as a string elsewhere in the file.
    """
    string_paths = {
        error.path for error in errors if isinstance(error, NoTextError)
    } & spellings.keys()
    texts = {spellings[path] for path in string_paths}
    return string_paths | {
        path
        for path, word in spellings.items()
        if word in texts and any(str(key).endswith("value") for key in path[-2:])
    }
