"""Slow commands show progress on standard error, on a terminal and in a pipe."""

import contextlib
import io
import queue
import re
import sys

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.explore import explore_command
from orchestrator.cli.commands.trial import try_command
from orchestrator.cli.main import app
from orchestrator.console import spinner
from orchestrator.utils.paths import HOME_VARIABLE, PROJECT
from tests.support.trial.programs import HERE

TINY = ["tiny", "--reduce"]
CLASSES = ["--only=class.processes", str(PROJECT / "examples" / "acceptor_class.py")]
PROGRAM = ["--only=acceptor.sequences", "--", sys.executable, str(HERE / "acceptor.py"), "nonsense"]
STORE = ["--kv", "--", sys.executable, "-c", "raise SystemExit(1)"]


class Terminal(io.StringIO):
    def isatty(self):
        return True


class Pipe(io.StringIO):
    def __init__(self):
        super().__init__()
        self.lines = queue.SimpleQueue()

    def write(self, text):
        count = super().write(text)
        if text:
            self.lines.put(text)
        return count


@pytest.fixture
def texts(monkeypatch, tmp_path):
    """Record each text that a pipe would get if the work were slow."""
    recorded = []

    @contextlib.contextmanager
    def record(text):
        recorded.append(text)
        yield recorded.append

    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setattr(spinner, "_printing_lines", record)
    return recorded


def test_terminal_gets_a_spinner_with_the_latest_text(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr("sys.stderr", terminal := Terminal())
    with spinner.showing_progress("starting") as show:
        show("level 2")
    assert "level 2" in terminal.getvalue()


def test_pipe_gets_lines_with_the_latest_text(monkeypatch):
    monkeypatch.setenv(spinner.INTERVAL_VARIABLE, "0.001")
    monkeypatch.setattr("sys.stderr", pipe := Pipe())
    with spinner.showing_progress("starting") as show:
        assert re.fullmatch(r"\[\d+ s\] starting\n", pipe.lines.get(timeout=60))
        show("level 2")
        while "level 2" not in pipe.lines.get(timeout=60):
            pass


def test_pipe_gets_nothing_from_work_that_ends_before_the_first_line(monkeypatch):
    monkeypatch.setenv(spinner.INTERVAL_VARIABLE, "3600")
    monkeypatch.setattr("sys.stderr", pipe := Pipe())
    with spinner.showing_progress("starting") as show:
        show("level 2")
    assert not pipe.getvalue()


@pytest.mark.parametrize(
    ("command", "words", "expected"),
    [
        (explore_command, TINY, r"level 2: \d+ states"),
        (explore_command, ["tiny", *TINY], "searching tiny"),
        (
            explore_command,
            ["--protocol=multi", "--jobs=2", "--limit=1", "two-slots", "restart"],
            "searching two-slots\nsearching restart",
        ),
        (try_command, CLASSES, "loading acceptor_class.py ...\nclass.processes ..."),
        (try_command, PROGRAM, "starting the program ...\nacceptor.sequences ..."),
        (try_command, STORE, ": starting the nodes"),
    ],
    ids=["model", "models", "multi-jobs", "classes", "program", "store"],
)
def test_command_shows_progress_in_a_pipe(texts, command, words, expected):
    done = CliRunner().invoke(command, words, catch_exceptions=False)
    assert re.search(expected, "\n".join(texts)), done.output


@pytest.mark.parametrize(
    ("command", "words"),
    [(explore_command, TINY), (try_command, PROGRAM), (try_command, STORE)],
    ids=["model", "program", "store"],
)
def test_json_output_in_a_pipe_has_no_progress(texts, command, words):
    done = CliRunner().invoke(command, ["--json", *words], catch_exceptions=False)
    assert done.stdout.startswith("{")
    assert not texts


@pytest.mark.parametrize(
    ("options", "expected"),
    [([], ["basic ...", "Checking the log ..."]), (["--json"], [])],
)
def test_scenario_and_check_show_progress_in_a_pipe_unless_json(texts, options, expected):
    for words in (["scenario", "basic", "--world=sim"], ["check"]):
        assert CliRunner().invoke(app, [*words, *options]).exit_code == 0
    assert texts == expected


def test_quiet_scenario_shows_no_progress_in_a_pipe(texts):
    assert CliRunner().invoke(app, ["scenario", "basic", "--world=sim", "--quiet"]).exit_code == 0
    assert not texts


def test_no_progress_is_shown_while_a_scenario_waits_at_a_stop(monkeypatch, tmp_path):
    displays, at_stops = [], []

    @contextlib.contextmanager
    def record(text):
        displays.append(text)
        yield lambda _: None
        displays.pop()

    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setattr(spinner, "_printing_lines", record)
    monkeypatch.setattr(
        "orchestrator.console.reporters.wait_at_stop", lambda *_: at_stops.append(len(displays))
    )
    done = CliRunner().invoke(app, ["scenario", "partition", "--world=sim", "--step"])
    assert (done.exit_code, set(at_stops), displays) == (0, {0}, []), done.output
