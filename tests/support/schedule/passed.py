"""A pytest plug-in that leaves out the tests that passed in another run.

CI runs the quick tests on a bare machine first, and then the remaining ones with all tools.
The record lists the passed tests rather than the skipped ones, so a test that the first run
did not reach or did not collect still runs in the second.
"""

from pathlib import Path
from typing import Final

import pytest

USES_ORJSON: Final = (
    "tests/unit/node/",
    "tests/unit/paxos/events/test_message_kinds.py",
    "tests/integration/cluster/test_worlds.py",
    "tests/integration/test_smoke.py",
)
"""The tests that run again even if they passed, because the first run's Python has no orjson.

A node encodes its log with orjson if that is installed.
"""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--record-passed`` and ``--without-passed``."""
    parser.addoption("--record-passed", type=Path, help="list the passed tests in this file")
    parser.addoption("--without-passed", type=Path, help="leave out the tests in this file")


# Run last, because pytest-xdist appends the group's name to each test's ID.
@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the recorded tests."""
    if record := config.getoption("--without-passed"):
        recorded_ids = record.read_text("utf-8").splitlines()
        passed_ids = {test for test in recorded_ids if not test.startswith(USES_ORJSON)}
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid in passed_ids])
        items[:] = [item for item in items if item.nodeid not in passed_ids]


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Record the ID of each test that passed."""
    record = config.getoption("--record-passed")
    if record and not hasattr(config, "workerinput"):
        reports = terminalreporter.stats.get("passed", [])
        record.write_text("".join(f"{report.nodeid}\n" for report in reports), "utf-8")
