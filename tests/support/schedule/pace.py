"""Scheduling of tests across workers, and progress reports.

The longest files start first, so that no worker is left running one alone at the end.
``pytest --pace`` periodically prints the progress and the estimated time left, and ends
with the slowest files.
"""

import json
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any, Final

import pytest

TIMES: Final = Path(__file__).with_name("times.json")
"""Seconds for the short list of each test file. ``selection.py`` reads them too."""
NEW_TEST_S: Final = 0.1
"""Assumed duration of a test whose file has no recorded time."""
REPORT_INTERVAL_S: Final = 20.0
SLOWEST_FILE_COUNT: Final = 15


def add_options(parser: pytest.Parser) -> None:
    """Add the options that ``make test`` uses."""
    group = parser.getgroup("pace")
    group.addoption("--pace", action="store_true", help="print progress and the time left")
    group.addoption("--keep-times", action="store_true", help=f"update {TIMES.name}")


def group_and_order(items: list[pytest.Item]) -> None:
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
    expected = expected_seconds([item.nodeid for item in items])
    lengths = {name: sum(expected[item.nodeid] for item in group) for name, group in groups.items()}
    times = stored_times()
    is_timed = {
        name: any(_file_of(item.nodeid) in times for item in group)
        for name, group in groups.items()
    }
    order = sorted(groups, key=lambda name: (is_timed[name], -lengths[name]))
    items[:] = [item for name in order for item in groups[name]]


def expected_seconds(ids: Sequence[str]) -> dict[str, float]:
    """Estimate each test's duration as an equal share of its file's time."""
    times = stored_times()
    counts: dict[str, int] = defaultdict(int)
    for test in ids:
        counts[_file_of(test)] += 1
    return {
        test: times[file] / counts[file] if (file := _file_of(test)) in times else NEW_TEST_S
        for test in ids
    }


@cache
def stored_times() -> dict[str, float]:
    """Return the recorded time of each test file."""
    return json.loads(TIMES.read_text("utf-8"))


def _store_times(measured: Mapping[str, float]) -> None:
    times = stored_times() | {file: round(seconds, 1) for file, seconds in measured.items()}
    existing = {file: times[file] for file in sorted(times) if Path(file).exists()}
    TIMES.write_text(json.dumps(existing, indent=1) + "\n", encoding="utf-8")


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
            self._expected = expected_seconds(list(ids))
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
            f"{done:4.0%}  {count:,} of {len(self._expected):,} tests{failed}, {duration_text(left_s)} left"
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
        """Save the measured times if ``--keep-times`` was given."""
        if self._config.getoption("--keep-times"):
            _store_times(self._spent)


def duration_text(seconds: float) -> str:
    """Return a duration in seconds or minutes."""
    return f"{seconds:.0f} s" if seconds < 90 else f"{seconds / 60:.0f} min"
