"""A pytest plug-in that selects test files by their recorded cost.

A file belongs to one of the numbered groups, the shares whose full lists CI runs in turn. Unless
it is expensive, it also belongs to ``quick`` (``make test``) or to ``always``, and every CI run
takes its short list. Its groups depend only on its name and on the recorded times, so adding or
deleting a test moves no other test to a share that has just had its turn.

Plug-ins such as pytest-split balance single tests. That would repeat a file's fixtures in
several shares, and ignore that the Docker tests run one after another.
"""

import argparse
import zlib
from collections.abc import Iterable, Mapping
from fnmatch import fnmatch
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from tests.support import pace

QUICK: Final = "quick"
ALWAYS: Final = "always"
SHARES: Final = ("1", "2", "3", "4", "5", "6", "7", "8", "9")

QUICK_LIMIT_S: Final = 7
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

ALWAYS_LIMIT_S: Final = 15
"""The longest time of a file in ``always``."""
ALWAYS_PATTERNS: Final = (
    "tests/*/test_released_*.py",
    "tests/docker/test_journey.py",
    "tests/browser/shell/test_manual.py",
    "tests/unit/paxos/simulator/multi/test_progress.py",
    "tests/unit/paxos/simulator/multi/test_links.py",
    "tests/unit/paxos/multi_protocol/test_stalls.py",
)
"""Files that run at any cost: released names and data, the README, the manual, and liveness."""


def groups_of(file: str) -> set[str]:
    """Return the groups of a test file, given its path from the project's root."""
    by_name = SHARES[zlib.crc32(file.encode()) % len(SHARES)]
    share = _recorded_shares().get(file, by_name)
    # A new file counts as cheap until its time is recorded.
    seconds = _short_times().get(file, 0)
    is_quick_unit_test = file.startswith("tests/unit/") and seconds <= QUICK_LIMIT_S
    if is_quick_unit_test or _matches(file, QUICK_PATTERNS):
        return {share, QUICK}
    if seconds <= ALWAYS_LIMIT_S or _matches(file, ALWAYS_PATTERNS):
        return {share, ALWAYS}
    return {share}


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


@cache
def _recorded_shares() -> dict[str, str]:
    return balance(pace.stored_times()[pace.FULL])


@cache
def _short_times() -> dict[str, float]:
    return pace.stored_times()[pace.SHORT]


def _matches(file: str, patterns: Iterable[str]) -> bool:
    return any(fnmatch(file, pattern) for pattern in patterns)


def _needs_docker(file: str) -> bool:
    return file.startswith("tests/docker/")


def _parse_groups(text: str) -> set[str]:
    names = text.replace(",", " ").split()
    for name in names:
        if name not in (QUICK, ALWAYS, *SHARES):
            raise argparse.ArgumentTypeError(
                f"there is no group {name!r}; use {', '.join(SHARES)}, {ALWAYS} or {QUICK}"
            )
    return set(names)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--groups`` and ``--without``."""
    parser.addoption(
        "--groups", type=_parse_groups, default=set(SHARES), help="run only these groups of files"
    )
    parser.addoption("--without", type=_parse_groups, default=set(), help="leave out these groups")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Leave out the other files without importing them, which would take many seconds."""
    if collection_path.match("test_*.py"):
        file = collection_path.relative_to(config.rootpath).as_posix()
        groups = groups_of(file)
        # The current share runs only its full lists, so its files would never get a short time.
        needs_time = config.getoption("--add-times", False) and file not in _short_times()
        is_left_out = groups & config.getoption("--without") and not needs_time
        if is_left_out or not groups & config.getoption("--groups"):
            return True
    # False would override --ignore.
    return None
