"""Helpers that build logs with missing events."""

import json
from typing import Any

from orchestrator.course.assets.stories import story_files

Row = dict[str, Any]


def story(name: str) -> list[Row]:
    return [json.loads(row) for row in story_files(name)["events.jsonl"].splitlines()]


def named(row: Row) -> str:
    return f"{row['node']}/{row['incarnation']}/{row['seq']}"


def text(rows: list[Row]) -> str:
    return "".join(json.dumps(row) + "\n" for row in rows)


def without(rows: list[Row], *names: str) -> list[Row]:
    left = [row for row in rows if named(row) not in names]
    assert len(left) == len(rows) - len(names)
    return left
