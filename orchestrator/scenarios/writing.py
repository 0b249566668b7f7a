"""Writing a scenario file."""

import os
from pathlib import Path
from typing import Any

from orchestrator.utils.resources import CODE, IS_INSTALLED, SCHEMA


def schema_comment(path: Path) -> str:
    """Return the first line for a scenario at ``path``, which points editors to the schema.

    A path needs no network, and matches the installed version. But it is relative only inside a
    clone, and otherwise works on one machine.
    """
    folder = path.resolve().parent
    # A relative path keeps working when the clone is moved, and in other clones.
    is_inside = not IS_INSTALLED and folder.is_relative_to(CODE)
    place = os.path.relpath(SCHEMA, folder) if is_inside else SCHEMA.as_uri()
    return f"# yaml-language-server: $schema={place}\n"


def write_scenario(path: Path, data: dict[str, Any]) -> None:
    """Write a scenario as YAML, with one step per line."""
    # Imported here because the YAML library slows down the start of every command.
    from orchestrator.scenarios.yaml_parser import in_one_line, text_of  # noqa: PLC0415

    inline_fields = {
        key: in_one_line(data[key]) for key in ("instances", "settings") if key in data
    }
    steps = [{verb: in_one_line(step[verb]) for verb in step} for step in data["steps"]]
    text = text_of({**data, **inline_fields, "steps": steps})
    path.write_text(schema_comment(path) + text, encoding="utf-8")
