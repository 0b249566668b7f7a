"""Output to a terminal, a pipe or a limited encoding is complete and never a traceback."""

import io
import os
import signal
import subprocess
import sys
import termios
from pathlib import Path
from typing import Final, NoReturn

import pytest
from rich import box
from rich.console import Console
from rich.table import Table

from orchestrator.__main__ import main
from orchestrator.cli.commands.web import _labelled_text
from orchestrator.console.layout import paragraph, show_table
from orchestrator.console.spinner import showing_progress
from orchestrator.utils.paths import HOME_VARIABLE, PROJECT
from orchestrator.utils.wrapping import wrapped
from paxos.events import Event
from tests.support.thorough import if_thorough

pytestmark = pytest.mark.cold

COMMAND: Final = "`make state WORLD=local NODES=3`"


def lab(home: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[bytes]:
    """Run the command line with its output in a pipe."""
    return subprocess.run(
        [sys.executable, "-m", "orchestrator", *words],
        cwd=PROJECT,
        env={**os.environ, HOME_VARIABLE: str(home), **variables},
        capture_output=True,
        check=False,
    )


@pytest.mark.parametrize("width", [20, 33, 60])
def test_commands_and_paths_are_not_wrapped(width: int) -> None:
    """A user who copies a command or a path must get all of it."""
    path = "logs/20261222-095438-a-scenario-with-a-long-name"
    rows = wrapped(f"The disks are there: {COMMAND} reads them, and the log is {path}.", width)
    assert any(COMMAND in row for row in rows)
    assert any(path in row for row in rows)
    assert len(rows) > 2


@pytest.mark.parametrize("words", range(12))
def test_command_beside_the_web_address_is_not_wrapped(words: int) -> None:
    rows = _labelled_text("Live", f"{'word ' * words}{COMMAND} takes local processes.").splitlines()
    assert any(COMMAND in row for row in rows)
    assert all(len(row) <= 80 for row in rows)


@pytest.mark.parametrize("width", [60, 80, 100])
def test_text_uses_the_available_width(width: int) -> None:
    out = io.StringIO()
    paragraph(Console(file=out, width=width), "word " * 60)
    assert width - 5 <= max(len(row) for row in out.getvalue().splitlines()) <= width


@pytest.mark.parametrize("width", [24, 40, 60, 80])
def test_narrow_table_loses_no_word(width: int) -> None:
    out = io.StringIO()
    table = Table("node", "condition", "highest instance", "ports", box=box.SIMPLE_HEAD)
    table.pad_edge = False
    table.add_row("n1", "running", "1234567", "12345 54321")
    show_table(Console(file=out, width=width), table)
    for word in ("condition", "highest", "instance", "running", "1234567", "12345", "54321"):
        assert word in out.getvalue()
    assert max(len(row) for row in out.getvalue().splitlines()) <= width


SCENARIO: Final = """\
version: 1
title: "A \N{SNOWMAN} is chosen"
predict: is it?
nodes: 3
instances: [main]
steps:
  - propose: {name: wish, at: n1, value: "\N{SNOWMAN}"}
expectations:
  - learned: {by: n1, value: "\N{SNOWMAN}"}
must_happen:
  - fact: a client asked
    lines: {event: propose_invoked}
notice: it is.
"""


@pytest.mark.parametrize("encoding", ["ascii", "utf-8", *if_thorough("latin-1")])
def test_character_that_the_encoding_lacks_is_printed_as_an_escape(
    tmp_path: Path, encoding: str
) -> None:
    file = tmp_path / "snowman.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    done = lab(
        tmp_path, "scenario", str(file), "--world", "sim", "--seed", "1", PYTHONIOENCODING=encoding
    )
    assert (done.returncode, done.stderr) == (0, b"")
    wanted = "\N{SNOWMAN}" if encoding == "utf-8" else r"\u2603"
    assert f"A {wanted} is chosen." in done.stdout.decode(encoding)


def test_interrupt_during_imports_prints_no_traceback(tmp_path: Path) -> None:
    begun = subprocess.Popen(
        [sys.executable, "-X", "importtime", "-m", "orchestrator", "list"],
        cwd=PROJECT,
        env={**os.environ, HOME_VARIABLE: str(tmp_path)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert begun.stderr is not None
    for row in begun.stderr:
        if "click" in row:
            begun.send_signal(signal.SIGINT)
            break
    _, complaint = begun.communicate()
    assert "Traceback" not in complaint
    assert begun.returncode == -signal.SIGINT


@pytest.mark.parametrize(
    "words", [("--help",), ("--version",), ("list",), ("explore", "--help"), ("whatif", "-h")]
)
def test_quick_commands_import_no_heavy_modules(tmp_path: Path, words: tuple[str, ...]) -> None:
    light = {"paxos.limits", "paxos.protocols", "paxos.quorums", "paxos.text", "paxos.worlds"}
    program = (
        "import sys\n"
        "from orchestrator.__main__ import main\n"
        "try:\n"
        f"    main({words!r})\n"
        "finally:\n"
        "    heavy = {'numpy', 'grpc', 'docker', 'rich', 'starlette'} & set(sys.modules)\n"
        f"    heavy |= {{m for m in sys.modules if m.startswith('paxos.')}} - {light}\n"
        "    print(sorted(heavy), file=sys.stderr)\n"
    )
    done = subprocess.run(
        [sys.executable, "-c", program],
        cwd=PROJECT,
        env={**os.environ, HOME_VARIABLE: str(tmp_path)},
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stderr.strip() == "[]"


@pytest.mark.parametrize(
    "words", [("list",), ("scenario", "competing", "--world", "sim", "--seed", "1")]
)
def test_closed_pipe_does_not_exit_like_a_violation(tmp_path: Path, words: tuple[str, ...]) -> None:
    """`paxos-lab ... | head`: 1 would say that a rule was violated."""
    reading, writing = os.pipe()
    os.close(reading)
    done = subprocess.run(
        [sys.executable, "-m", "orchestrator", *words],
        cwd=PROJECT,
        env={**os.environ, HOME_VARIABLE: str(tmp_path)},
        stdout=writing,
        stderr=subprocess.PIPE,
        check=False,
    )
    os.close(writing)
    assert (done.returncode, done.stderr) == (141, b"")


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.mark.parametrize("place", [Terminal, io.StringIO])
def test_slow_work_shows_a_spinner_on_a_terminal(
    monkeypatch: pytest.MonkeyPatch, place: type[io.StringIO]
) -> None:
    monkeypatch.setenv("TERM", "xterm")
    errors = place()
    monkeypatch.setattr("sys.stderr", errors)
    with showing_progress("Counting sheep"):
        pass
    assert ("Counting sheep" in errors.getvalue()) == errors.isatty()


@pytest.mark.timeout(60)
@pytest.mark.parametrize("world", ["sim", "local"])
def test_error_in_the_printing_thread_ends_the_command(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], world: str
) -> None:
    def broken(_events: list[Event]) -> NoReturn:
        raise ValueError("no such sentence")

    monkeypatch.setattr("orchestrator.console.narrator.bundled", broken)
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    with pytest.raises(SystemExit) as ended:
        main(["scenario", "basic", "--world", world, "-v"])
    assert ended.value.code == 2
    assert "ValueError: no such sentence" in capsys.readouterr().err


@pytest.mark.parametrize("place", [Terminal, io.StringIO])
def test_error_is_wrapped_on_a_terminal_and_is_one_line_in_a_pipe(monkeypatch, place):
    monkeypatch.setenv("COLUMNS", "80")
    errors = place()
    monkeypatch.setattr("sys.stderr", errors)
    with pytest.raises(SystemExit):
        main(["scenario", "zzz"])
    rows = errors.getvalue().splitlines()
    assert rows[0].startswith("error: there is no scenario 'zzz'")
    assert errors.getvalue().split()[-2:] == ["broken", "variants"]
    assert max(map(len, rows)) <= 80 if errors.isatty() else len(rows) == 1


def test_an_error_fits_its_terminal_while_the_output_is_redirected(monkeypatch):
    monkeypatch.delenv("COLUMNS", raising=False)
    ours, theirs = os.openpty()
    with os.fdopen(ours, "rb", buffering=0) as screen, os.fdopen(theirs, "wb") as errors:
        termios.tcsetwinsize(theirs, (24, 40))
        command = [sys.executable, "-m", "orchestrator", "scenario", "zzz"]
        subprocess.run(
            command, stdout=subprocess.DEVNULL, stderr=errors, env=os.environ, check=False
        )
        assert 20 < len(screen.readline().rstrip()) <= 40


def test_status_and_state_import_only_what_they_need(tmp_path: Path) -> None:
    """The modules for containers add the Docker client, and no other slow package."""
    disk = tmp_path / "state/local/3/n1"
    disk.mkdir(parents=True)
    (disk / "segment-1").touch()
    program = (
        "import sys\n"
        "from orchestrator.__main__ import main\n"
        "heavy = {'docker', 'structlog', 'ruamel.yaml', 'paxos.checker', 'paxos.scenario'}\n"
        "main(['state', '--world', 'local'])\n"
        "assert 'paxos.multi_protocol.store' not in sys.modules\n"
        "heavy |= {'node.config', 'paxos.multi_protocol.messages'}\n"
        "main(['status', '--world', 'local'])\n"
        "print(sorted(heavy & set(sys.modules)))\n"
        "from orchestrator.backends.docker import cluster, disk_commands\n"
        "from orchestrator.backends.docker.images import container_code\n"
        "print(sorted(heavy & set(sys.modules)))\n"
    )
    done = subprocess.run(
        [sys.executable, "-c", program],
        cwd=PROJECT,
        env={**os.environ, HOME_VARIABLE: str(tmp_path)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.stdout.splitlines()[-2:] == ["[]", "['docker']"], done.stderr
