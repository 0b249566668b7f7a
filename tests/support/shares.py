"""A pytest plug-in that divides the test files into shares, which CI runs in turn.

The share ``always`` is part of every CI run. The numbered shares divide all other files, and
take about equally long. A file's share depends only on its name and on the recorded times, so
adding or deleting a test moves no other test to a share that has just had its turn.

Plug-ins such as pytest-split balance single tests. That would repeat a file's fixtures in
several shares, and ignore that the Docker tests run one after another.
"""

import argparse
import zlib
from collections.abc import Mapping
from fnmatch import fnmatch
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from tests.support import pace

ALWAYS: Final = "always"
NUMBERED: Final = ("1", "2", "3", "4", "5")

ALWAYS_PATTERNS: Final = (
    "tests/*/test_released_*.py",
    "tests/project/test_moved_names.py",
    "tests/project/test_renamed_members.py",
    "tests/docker/test_lecture.py",
)
"""The tests of released names and data, and the README's container steps."""


def share_of(file: str) -> str:
    """Return the share of a test file, given its path from the project's root."""
    if _always_runs(file):
        return ALWAYS
    by_name = NUMBERED[zlib.crc32(file.encode()) % len(NUMBERED)]
    return _recorded_shares().get(file, by_name)


def balance(seconds: Mapping[str, float]) -> dict[str, str]:
    """Give each file, the longest first, to the numbered share that has the least work so far.

    The Docker tests are placed before the others. One worker runs them all, so they must also be
    balanced among themselves.
    """
    totals = dict.fromkeys(NUMBERED, 0.0)
    shares = {}
    for file in sorted(seconds, key=lambda one: (not _needs_docker(one), -seconds[one], one)):
        shares[file] = min(totals, key=totals.get)
        totals[shares[file]] += seconds[file]
    return shares


@cache
def _recorded_shares() -> dict[str, str]:
    times = pace.stored_times()[pace.FULL]
    return balance({file: times[file] for file in times if not _always_runs(file)})


def _always_runs(file: str) -> bool:
    return any(fnmatch(file, pattern) for pattern in ALWAYS_PATTERNS)


def _needs_docker(file: str) -> bool:
    return file.startswith("tests/docker/")


def _parse_shares(text: str) -> list[str]:
    names = [name.strip() for name in text.split(",")]
    for name in names:
        if name not in (ALWAYS, *NUMBERED):
            raise argparse.ArgumentTypeError(
                f"there is no share {name!r}; use {', '.join(NUMBERED)} or {ALWAYS}"
            )
    return names


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--share``."""
    parser.addoption("--share", type=_parse_shares, help="run only these shares, as in always,2")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Leave out the files of other shares, without importing them."""
    if (selected := config.getoption("--share")) and collection_path.match("test_*.py"):
        file = collection_path.relative_to(config.rootpath).as_posix()
        # False would override --ignore.
        return None if share_of(file) in selected else True
    return None
