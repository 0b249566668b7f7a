"""Scheduling of tests across workers, and progress reports.

The longest files start first, so that no worker is left running one alone at the end.
``pytest --pace`` periodically prints the progress and the estimated time left, and ends
with the slowest files.
"""

import json
import statistics
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

import pytest

TIMES: Final = Path(__file__).with_name("times.json")
"""Seconds per test file, on the reference machine. ``selection.py`` reads them too."""
SHORT: Final = "short"
FULL: Final = "full"
"""The two tables of times: with the short and with the full lists of cases."""
NEW_TEST_S: Final = 0.1
"""Assumed duration of a test whose file has no recorded time."""
COMPARABLE_S: Final = 1.0
"""The shortest time that is precise enough to compare the speeds of two machines."""
REPORT_INTERVAL_S: Final = 20.0
SLOWEST_FILE_COUNT: Final = 15


def add_options(parser: pytest.Parser) -> None:
    """Add the options that ``make test`` uses."""
    group = parser.getgroup("pace")
    group.addoption("--pace", action="store_true", help="print progress and the time left")
    group.addoption("--keep-times", action="store_true", help=f"update {TIMES.name}")
    group.addoption(
        "--add-times", action="store_true", help="record only the missing times of short lists"
    )


def group_and_order(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Group the tests by file, so that they share fixtures, and put the longest group first.

    All Docker tests form one group, because they share an engine, names and addresses.
    A group without a recorded time may be the longest, so it goes before the others.
    """
    groups: dict[str, list[pytest.Item]] = defaultdict(list)
    # pytest moves browser tests away from the rest of their file, which would repeat its fixtures.
    for item in sorted(items, key=lambda item: _file_of(item.nodeid)):
        marker = item.get_closest_marker("xdist_group")
        if marker is not None:
            name = marker.args[0]
        elif item.get_closest_marker("docker"):
            name = "containers"
        else:
            name = _file_of(item.nodeid)
        if marker is None:
            item.add_marker(pytest.mark.xdist_group(name))
        groups[name].append(item)
    expected = expected_seconds(config, [item.nodeid for item in items])
    lengths = {name: sum(expected[item.nodeid] for item in group) for name, group in groups.items()}
    times = _times_for(config)
    is_timed = {
        name: any(_file_of(item.nodeid) in times for item in group)
        for name, group in groups.items()
    }
    order = sorted(groups, key=lambda name: (is_timed[name], -lengths[name]))
    items[:] = [item for name in order for item in groups[name]]


def expected_seconds(config: pytest.Config, ids: Sequence[str]) -> dict[str, float]:
    """Estimate each test's duration as an equal share of its file's time."""
    times = _times_for(config)
    counts: dict[str, int] = defaultdict(int)
    for test in ids:
        counts[_file_of(test)] += 1
    return {
        test: times[file] / counts[file] if (file := _file_of(test)) in times else NEW_TEST_S
        for test in ids
    }


def stored_times() -> dict[str, dict[str, float]]:
    """Return both tables of recorded times."""
    return json.loads(TIMES.read_text("utf-8"))


def missing_times(stored: Mapping[str, float], measured: Mapping[str, float]) -> dict[str, float]:
    """Return the measured times that are not stored, converted to the reference machine.

    The factor is the median over the files that have both times, so a few files that have
    grown do not distort it. Without such a file there is no factor, and no result.
    """
    factors = [
        stored[file] / seconds
        for file, seconds in measured.items()
        if min(seconds, stored.get(file, 0)) >= COMPARABLE_S
    ]
    if not factors:
        return {}
    factor = statistics.median(factors)
    return {file: seconds * factor for file, seconds in measured.items() if file not in stored}


def _store_times(table: str, times: Mapping[str, float]) -> None:
    tables = stored_times()
    new = tables[table] | {file: round(seconds, 1) for file, seconds in times.items()}
    tables[table] = {file: new[file] for file in sorted(new) if Path(file).exists()}
    TIMES.write_text(json.dumps(tables, indent=1) + "\n", encoding="utf-8")


def _times_for(config: pytest.Config) -> dict[str, float]:
    tables = stored_times()
    # A full list without a recorded time takes at least as long as its short list.
    return tables[SHORT] | tables[_table_of(config)]


def _table_of(config: pytest.Config) -> str:
    return FULL if config.getoption("--thorough") else SHORT


def _file_of(test: str) -> str:
    return test.partition("::")[0]


class Pace:
    """Plug-in that prints progress, and each failure as it happens."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._expected: dict[str, float] = {}
        self._left: dict[str, float] = {}
        self._spent: Counter[str] = Counter()
        self._failed = 0
        self._failed_files: set[str] = set()
        self._began = self._reported = 0.0

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids: Sequence[str]) -> None:
        """Start measuring when a worker has collected the tests, which are the same for all."""
        self._begin(ids)

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Start measuring when the tests are collected without workers."""
        self._begin([item.nodeid for item in session.items])

    def _begin(self, ids: Iterable[str]) -> None:
        # Stop pytest from mixing file names and its own progress into this output.
        self._terminal().showfspath = False
        self._terminal()._show_progress_info = False
        if not self._left:
            self._expected = expected_seconds(self._config, list(ids))
            self._left = dict(self._expected)
            self._began = self._reported = time.monotonic()

    @pytest.hookimpl(tryfirst=True)
    def pytest_report_teststatus(self, report: Any) -> tuple[str, str, str] | None:
        """Suppress the dot of a passed test and the letter of a failed or skipped one."""
        if report.failed:
            return "failed" if report.when == "call" else "error", "", "FAILED"
        if report.when == "call" and report.passed:
            return "passed", "", ""
        if report.skipped and not hasattr(report, "wasxfail"):
            return "skipped", "", "SKIPPED"
        return None

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Print a failure, and count a test as done after its teardown."""
        self._spent[_file_of(report.nodeid)] += report.duration
        if report.failed:
            self._failed += 1
            self._failed_files.add(_file_of(report.nodeid))
            self._write(f"FAILED {report.nodeid} ({report.when})", red=True)
        if report.when == "teardown":
            self._left.pop(report.nodeid, None)
            if time.monotonic() - self._reported >= REPORT_INTERVAL_S:
                self._report_progress()

    def _report_progress(self) -> None:
        now = self._reported = time.monotonic()
        whole = sum(self._expected.values())
        done = 1 - sum(self._left.values()) / whole
        count = len(self._expected) - len(self._left)
        left_s = (now - self._began) * (1 - done) / max(done, 1e-3)
        failed = f", {self._failed} failed" if self._failed else ""
        self._write(
            f"{done:4.0%}  {count:,} of {len(self._expected):,} tests{failed}, {_duration_text(left_s)} left"
        )

    def _write(self, line: str, **markup: bool) -> None:
        self._terminal().ensure_newline()
        self._terminal().write_line(line, **markup)
        self._terminal().flush()

    def _terminal(self) -> Any:
        return self._config.pluginmanager.getplugin("terminalreporter")

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the files that took longest, including their fixtures."""
        terminalreporter.section(f"slowest files, of {sum(self._spent.values()):,.0f} s in all")
        for file, spent in self._spent.most_common(SLOWEST_FILE_COUNT):
            terminalreporter.write_line(f"{spent:7.1f} s  {file}")

    def pytest_sessionfinish(self) -> None:
        """Save the measured times if ``--keep-times`` or ``--add-times`` was given."""
        if self._config.getoption("--keep-times"):
            _store_times(_table_of(self._config), self._spent)
        # A new time of a full list would move other files between the shares.
        elif self._config.getoption("--add-times") and _table_of(self._config) == SHORT:
            self._add_times()

    def _add_times(self) -> None:
        incomplete = self._failed_files | {_file_of(test) for test in self._left}
        measured = {file: spent for file, spent in self._spent.items() if file not in incomplete}
        stored = stored_times()[SHORT]
        added = missing_times(stored, measured)
        _store_times(SHORT, added)
        self._write(f"Times added to {TIMES.name}: {len(added)}")
        if remaining := self._spent.keys() - stored.keys() - added.keys():
            self._write(
                f"Times still missing: {len(remaining)}. A file must pass all its tests, in a run\n"
                f"with a file whose recorded time is at least {COMPARABLE_S:.0f} s."
            )


def _duration_text(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 90 else f"{seconds / 60:.0f} min"
