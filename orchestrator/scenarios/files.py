"""Scenario files: YAML in, a checked scenario out, errors with file and line."""

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from orchestrator.scenarios.catalog import BROKEN, FOLDER, broken_names, scenario_names
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import CODE, IS_INSTALLED, SCHEMA
from paxos.scenario import Path as DataPath
from paxos.scenario import Scenario, ScenarioError, parse
from paxos.scenario.reading import NoTextError, closest


def read_scenario(path: Path) -> Scenario:
    """Read a scenario file.

    Raises:
        LabError: as :func:`read_with_data`.
    """
    return read_with_data(path)[0]


def read_with_data(path: Path) -> tuple[Scenario, dict[str, Any]]:
    """Read a scenario file; the scenario, and the plain data that it is made of.

    Raises:
        LabError: it cannot be read or is wrong; the text has a row for each mistake, which
            begins with ``file:line:`` and says why.
    """
    # Not at the top: the command line answers faster without a YAML reader.
    from orchestrator.scenarios.yaml_parser import Document  # noqa: PLC0415

    texts: set[DataPath] = set()
    try:
        document = Document(path)
        while True:
            plain = document.plain(texts)
            try:
                return parse(path.stem, plain), plain
            except ScenarioError as error:
                errors = [error, *error.others]
                more = _meant_as_texts(errors, document.spellings) - texts
                if not more:
                    errors.sort(key=lambda one: document.line_of(one.path))
                    rows = (f"{path}:{document.line_of(one.path)}: {one}" for one in errors)
                    raise LabError("\nerror: ".join(rows)) from error
                texts |= more
    except RecursionError as error:
        raise LabError(
            f"{path}:1: the YAML is nested too deeply, or an alias refers to itself"
        ) from error


def _meant_as_texts(
    errors: Iterable[ScenarioError], spellings: dict[DataPath, str]
) -> set[DataPath]:
    """Where a number stands for a text: `value: 1_000` does, `timeout_ms: 1_000` does not.

    A pattern takes both. There a value is a text if it is spelled as one of these.
    """
    wanted = {one.path for one in errors if isinstance(one, NoTextError)} & spellings.keys()
    words = {spellings[path] for path in wanted}
    return wanted | {
        path
        for path, word in spellings.items()
        if word in words and any(str(key).endswith("value") for key in path[-2:])
    }


def schema_comment(path: Path) -> str:
    """The first line of a scenario that is written there: it leads an editor to the schema."""
    folder = path.resolve().parent
    # Within a clone it holds wherever that is moved, and in everybody else's.
    is_inside = not IS_INSTALLED and folder.is_relative_to(CODE)
    place = os.path.relpath(SCHEMA, folder) if is_inside else SCHEMA.as_uri()
    return f"# yaml-language-server: $schema={place}\n"


def write_scenario(path: Path, data: dict[str, Any]) -> None:
    """Write a scenario as YAML, a step a line."""
    from orchestrator.scenarios.yaml_parser import in_one_line, text_of  # noqa: PLC0415 - as above

    short = {key: in_one_line(data[key]) for key in ("instances", "settings") if key in data}
    steps = [{verb: in_one_line(step[verb]) for verb in step} for step in data["steps"]]
    text = text_of({**data, **short, "steps": steps})
    path.write_text(schema_comment(path) + text, encoding="utf-8")


def has_yaml_suffix(name: str) -> bool:
    """Return whether a name ends in ``.yaml`` or ``.yml``, in any letter case."""
    return name.lower().endswith((".yaml", ".yml"))


def find_scenario(name: str) -> Path:
    """The file of a scenario, by its name or by its path.

    Raises:
        LabError: there is none; the text lists those that there are.
    """
    given = Path(name)
    if has_yaml_suffix(name):
        if not given.exists() and (advice := _meant(given)):
            raise LabError(f"{name} cannot be read: there is no such file{advice}")
        return given
    for folder in (FOLDER, BROKEN):
        path = folder / f"{name}.yaml"
        if path.is_file():
            return path
    if advice := _meant(given):
        raise LabError(f"there is no scenario {name!r}{advice} `paxos-lab list` shows all")
    raise LabError(
        f"there is no scenario {name!r}; choose from {', '.join(scenario_names())} "
        "(or give the path of a .yaml file)"
    )


def _meant(given: Path) -> str:
    """Which of the lab's scenarios, or of the files beside it, a wrong name is like."""
    known = {name: name for name in (*scenario_names(), *broken_names())}
    nearby = (path for path in given.parent.glob("*") if has_yaml_suffix(path.name))
    known |= {path.stem: str(path) for path in nearby}
    meant = closest(given.stem, known)
    return f"; did you mean {known[meant]}?" if meant else ""
