"""A pytest plug-in that selects test files by their recorded cost.

Each file is in one group. Every CI run takes ``quick`` (``make test``), ``always``, and one of the
shares, which hold the expensive files. A file's group depends only on its name and on the
recorded times, so adding or deleting a test moves no other test to the share that has just run.

Plug-ins such as pytest-split balance single tests. That would repeat a file's fixtures in
several shares, and ignore that the Docker tests run one after another.
"""

import argparse
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path, PurePosixPath
from typing import Final

import pytest

from tests.support.schedule import pace

QUICK: Final = "quick"
ALWAYS: Final = "always"
SHARES: Final = ("1", "2")
GROUPS: Final = (QUICK, ALWAYS, *SHARES)

QUICK_LIMIT_S: Final = 3.5
"""The longest time of a unit test file in ``quick``."""
QUICK_PATTERNS: Final = (
    "tests/*/test_smoke.py",
    "tests/integration/cli/test_help.py",
    "tests/integration/cluster/test_worlds.py",
    "tests/integration/test_shell_blocks.py",
    "tests/project/test_docs.py",
    "tests/project/test_layout.py",
    "tests/project/test_documented_names.py",
)
"""The other files of ``quick``. They start a browser, and a real cluster of each protocol."""

ALWAYS_LIMIT_S: Final = 5
"""The longest time of a file in ``always``."""
ALWAYS_PATTERNS: Final = (
    "tests/**/test_journey*.py",
    "tests/**/test_released_*.py",
    "tests/browser/shell/test_manual.py",
    "tests/unit/paxos/simulator/multi/test_progress.py",
    "tests/unit/paxos/simulator/multi/test_links.py",
    "tests/unit/paxos/multi_protocol/test_stalls.py",
)
"""Files that run at any cost: the main jobs, released names and data, the manual, and liveness."""


def group_of(file: str) -> str:
    """Return the group of a test file, given its path from the project's root."""
    return _group_of_every_run(file) or _shares()[file]


def balance(seconds: Mapping[str, float]) -> dict[str, str]:
    """Give each file, the longest first, to the share that has the least work so far.

    The Docker tests are placed before the others. One worker runs them all, so they must also be
    balanced among themselves.
    """
    totals = dict.fromkeys(SHARES, 0.0)
    shares = {}
    for file in sorted(seconds, key=lambda name: (not _needs_docker(name), -seconds[name], name)):
        shares[file] = min(totals, key=totals.get)
        totals[shares[file]] += seconds[file]
    return shares


def _group_of_every_run(file: str) -> str | None:
    # A new file counts as cheap until its time is recorded.
    seconds = pace.stored_times().get(file, 0)
    is_quick_unit_test = file.startswith("tests/unit/") and seconds <= QUICK_LIMIT_S
    if is_quick_unit_test or _matches(file, QUICK_PATTERNS):
        return QUICK
    if seconds <= ALWAYS_LIMIT_S or _matches(file, ALWAYS_PATTERNS):
        return ALWAYS
    return None


@cache
def _shares() -> dict[str, str]:
    times = pace.stored_times()
    return balance({file: times[file] for file in times if _group_of_every_run(file) is None})


def _matches(file: str, patterns: Iterable[str]) -> bool:
    return any(map(PurePosixPath(file).full_match, patterns))


def _needs_docker(file: str) -> bool:
    return file.startswith("tests/docker/")


def _parse_groups(text: str) -> set[str]:
    names = text.replace(",", " ").split()
    for name in names:
        if name not in GROUPS:
            raise argparse.ArgumentTypeError(f"there is no group {name!r}; use {', '.join(GROUPS)}")
    return set(names)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--groups``."""
    parser.addoption(
        "--groups", type=_parse_groups, default=set(GROUPS), help="run only these groups of files"
    )


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Leave out the other files without importing them, which would take many seconds."""
    if collection_path.match("test_*.py"):
        file = collection_path.relative_to(config.rootpath).as_posix()
        if group_of(file) not in config.getoption("--groups"):
            return True
    # False would override --ignore.
    return None
