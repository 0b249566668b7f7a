"""Finding, reading and writing scenario files. Errors give the file and line."""

import contextlib
import hashlib
import json
import os
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, Final

from orchestrator.scenarios.catalog import (
    BROKEN,
    DISJOINT_QUORUMS,
    FOLDER,
    broken_names,
    scenario_names,
)
from orchestrator.scenarios.multi_catalog import (
    BROKEN_MULTI,
    broken_multi_names,
    multi_paths,
    name_of,
)
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import CODE, IS_INSTALLED, SCHEMA
from paxos.limits import MAX_ERROR_COUNT, shortened
from paxos.scenario import Path as DataPath
from paxos.scenario import Scenario, ScenarioError, parse
from paxos.scenario.reading import NoTextError, closest

_CACHE: Final = Path(__file__).with_name("__pycache__") / "parsed"
_PARSER: Final = Path(__file__).with_name("yaml_parser.py")
_LARGEST_CACHED_BYTES: Final = 64 << 10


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
    cached = _CacheEntry(path)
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
        from paxos.sandbox.recipe import recipe_of_export  # noqa: PLC0415 - slow to load

        recipe_of_export(scenario, min(scenario.node_counts), seed=0)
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


def schema_comment(path: Path) -> str:
    """Return the first line for a scenario at ``path``, which points editors to the schema."""
    folder = path.resolve().parent
    # A relative path keeps working when the clone is moved, and in other clones.
    is_inside = not IS_INSTALLED and folder.is_relative_to(CODE)
    place = os.path.relpath(SCHEMA, folder) if is_inside else SCHEMA.as_uri()
    return f"# yaml-language-server: $schema={place}\n"


def write_scenario(path: Path, data: dict[str, Any]) -> None:
    """Write a scenario as YAML, with one step per line."""
    from orchestrator.scenarios.yaml_parser import in_one_line, text_of  # noqa: PLC0415 - as above

    inline_fields = {
        key: in_one_line(data[key]) for key in ("instances", "settings") if key in data
    }
    steps = [{verb: in_one_line(step[verb]) for verb in step} for step in data["steps"]]
    text = text_of({**data, **inline_fields, "steps": steps})
    path.write_text(schema_comment(path) + text, encoding="utf-8")


def has_yaml_suffix(name: str) -> bool:
    """Return whether a name ends in ``.yaml`` or ``.yml``, in any letter case."""
    return name.lower().endswith((".yaml", ".yml"))


def find_scenario(name: str) -> Path:
    """Return the path of a scenario, given a bundled scenario's name or a file name.

    Raises:
        LabError: it does not exist. The message suggests a name or lists all of them.
    """
    requested = Path(name)
    if has_yaml_suffix(name):
        if not requested.exists() and (advice := _suggestion(requested)):
            raise LabError(f"{name} cannot be read: there is no such file{advice}")
        return requested
    for folder in (FOLDER, BROKEN, BROKEN_MULTI):
        path = folder / f"{name}.yaml"
        if path.is_file():
            return path
    if multi := multi_paths().get(name):
        return multi
    if advice := _suggestion(requested):
        raise LabError(f"there is no scenario {name!r}{advice} `paxos-lab list --all` shows all")
    raise LabError(
        f"there is no scenario {name!r}; choose from {', '.join(scenario_names())}; "
        f"for Multi-Paxos, from {', '.join(multi_paths())}; or give the path of a .yaml file. "
        "`paxos-lab list --all` also shows the scenarios of broken variants"
    )


def _suggestion(requested: Path) -> str:
    """Suggest a bundled scenario or a nearby file whose name is similar to ``requested``."""
    names = (
        *scenario_names(),
        DISJOINT_QUORUMS,
        *multi_paths(),
        *broken_names(),
        *broken_multi_names(),
    )
    suggestions = {name: name for name in names}
    nearby = (path for path in requested.parent.glob("*") if has_yaml_suffix(path.name))
    suggestions |= {path.stem: str(path) for path in nearby}
    match = closest(requested.stem, suggestions)
    return f"; did you mean {suggestions[match]}?" if match else ""


class _CacheEntry:
    """The cached data of one scenario file. It is valid until the file or the parser changes.

    The web UI, ``list`` and ``try`` read up to a hundred bundled scenarios at every start, and
    parsing that much YAML takes seconds. The cache is kept beside Python's bytecode. An installed
    package has no cache, because pip would not remove it.
    """

    def __init__(self, scenario: Path) -> None:
        self._path = _CACHE / f"{scenario.parent.name}-{scenario.stem}.json"
        self._digest: str | None = None
        if not IS_INSTALLED and scenario.is_relative_to(FOLDER):
            with contextlib.suppress(OSError):
                if scenario.is_file() and scenario.stat().st_size <= _LARGEST_CACHED_BYTES:
                    sources = scenario.read_bytes() + _PARSER.read_bytes()
                    self._digest = hashlib.sha256(sources).hexdigest()

    def read(self) -> Any:
        """Return the data, or ``None`` if it is missing, outdated or only partly written."""
        if self._digest is None:
            return None
        try:
            digest, _, data = self._path.read_text("ascii").partition("\n")
            return json.loads(data) if digest == self._digest else None
        except OSError, ValueError:
            return None

    def write(self, data: dict[str, Any]) -> None:
        """Store the data, if the file is a bundled scenario and the clone is writable."""
        if self._digest is not None:
            with contextlib.suppress(OSError):
                _CACHE.mkdir(parents=True, exist_ok=True)
                self._path.write_text(f"{self._digest}\n{json.dumps(data)}", "ascii")
