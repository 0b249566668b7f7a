"""A pytest plug-in that lets ``make test-all`` be stopped and resumed.

With ``--resume``, each test that passes is recorded in pytest's cache at once, and a later run
leaves it out. A record holds only for the same files and the same Python, so the summary never
counts a test that passed on other code.
"""

import hashlib
import json
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Final

import pytest

from tests.support.schedule.pace import duration_text

_GENERATED_FOLDERS: Final = frozenset({"__pycache__", "node_modules"})
_OUTPUT_FOLDERS: Final = frozenset({"build", "logs", "site", "state", "test-results", "wheelhouse"})
_PASSED_EARLIER: Final = pytest.StashKey[list[str]]()


@dataclass(frozen=True, slots=True)
class _Pass:
    """A test that has passed, and how long all runs together had taken by then."""

    test: str
    elapsed_s: float


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--resume``."""
    parser.addoption(
        "--resume", action="store_true", help="leave out the tests that have passed on this code"
    )


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    """Read the record. A worker gets it from the controller, because the file keeps growing."""
    if hasattr(config, "workerinput"):
        config.stash[_PASSED_EARLIER] = config.workerinput.get("passed_earlier", [])
    elif config.getoption("--resume"):
        record = _Record(config.cache.mkdir("resume") / _digest(config.rootpath))
        config.stash[_PASSED_EARLIER] = record.passed_earlier
        config.pluginmanager.register(record)


# Run last, because pytest-xdist appends the group's name to each test's ID.
@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out the tests that have passed."""
    passed = set(config.stash.get(_PASSED_EARLIER, []))
    items[:] = [item for item in items if item.nodeid not in passed]


def _digest(root: Path) -> str:
    digest = hashlib.sha256(sys.version.encode())
    for file in sorted(_project_files(root)):
        digest.update(f"{file.relative_to(root)}\0".encode())
        digest.update(file.read_bytes())
    return digest.hexdigest()


def _project_files(root: Path) -> Iterator[Path]:
    for folder, subfolders, names in root.walk():
        left_out = _GENERATED_FOLDERS | _OUTPUT_FOLDERS if folder == root else _GENERATED_FOLDERS
        subfolders[:] = [
            name for name in subfolders if name not in left_out and not name.startswith(".")
        ]
        yield from filter(Path.is_file, (folder / name for name in names))


class _Record:
    """Plug-in of the controller that records the passed tests, and prints the summary."""

    def __init__(self, file: Path) -> None:
        self._file = file
        file.touch()
        # A full disk or a power loss can leave the last line incomplete.
        lines = file.read_text("utf-8").split("\n")[:-1]
        file.write_text("".join(f"{line}\n" for line in lines), "utf-8")
        passes = [_Pass(**json.loads(line)) for line in lines]
        self.passed_earlier = [entry.test for entry in passes]
        self._began_s = time.monotonic() - (passes[-1].elapsed_s if passes else 0)
        self._collected: set[str] = set()
        self._returned: set[str] = set()
        self._passed: set[str] = set()
        self._failed: set[str] = set()
        self._skipped: set[str] = set()

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        """Give a worker the tests that it must leave out."""
        node.workerinput["passed_earlier"] = self.passed_earlier

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids: Sequence[str]) -> None:
        """Note the tests that a worker has collected."""
        self._collected.update(ids)

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Note the tests that are collected without workers."""
        self._collected.update(item.nodeid for item in session.items)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Record a test once its teardown has passed too."""
        test = report.nodeid
        if report.failed:
            self._failed.add(test)
        elif report.skipped:
            self._skipped.add(test)
        elif report.when == "call":
            self._returned.add(test)
        elif report.when == "teardown" and test in self._returned and test not in self._failed:
            self._passed.add(test)
            entry = _Pass(test, round(time.monotonic() - self._began_s, 1))
            with self._file.open("a", encoding="utf-8") as file:
                file.write(json.dumps(asdict(entry)) + "\n")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Count it as success if the earlier runs have left no test."""
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.passed_earlier:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_unconfigure(self, config: pytest.Config) -> None:
        """Print one summary of this run and the earlier ones, after pytest's own."""
        left = self._collected - self._passed - self._failed - self._skipped
        terminal = config.pluginmanager.getplugin("terminalreporter")
        terminal.write_line(
            f"All runs on this code: {len(self.passed_earlier) + len(self._passed):,} passed, "
            f"{len(self._failed):,} failed, {len(self._skipped - self._failed):,} skipped, "
            f"{len(left):,} not run, in {duration_text(time.monotonic() - self._began_s)}."
        )
        terminal.write_line("The same command runs the tests that have not passed.")
        terminal.write_line("To start over, add PYTEST_ARGS=--cache-clear.")
