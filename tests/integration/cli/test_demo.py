"""The demo and the scenario commands as a user runs them: their output and their exit codes."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, Final

import pytest

from orchestrator.__main__ import main
from orchestrator.cli.commands import demo
from orchestrator.cli.main import app
from orchestrator.scenarios import catalog
from orchestrator.scenarios.catalog import DEMO
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from tests.support.paths import ROOT

LIMIT_S: Final = 500
NOBODY: Final = 65534
ESCAPE: Final = "\x1b"

# A whole demo takes its time on a busy machine.
pytestmark = pytest.mark.timeout(600)


def lab(
    *words: str, home: Path, cwd: Path = ROOT, user: int | None = None, **variables: str
) -> subprocess.CompletedProcess[str]:
    kept = {name: text for name, text in os.environ.items() if name not in {"NO_COLOR", "WORLD"}}
    return subprocess.run(
        [sys.executable, "-m", "orchestrator", *words],
        cwd=cwd,
        user=user,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        env={**kept, "PAXOS_LAB_HOME": str(home), **variables},
        timeout=LIMIT_S,
        check=False,
    )


Called = Callable[..., tuple[int, str, str]]


@pytest.fixture
def call(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Called:
    """Run the command line in this process, and return its exit code and both output streams."""
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.delenv("WORLD", raising=False)

    def called(*words: str) -> tuple[int, str, str]:
        try:
            main(words)
        except SystemExit as ended:
            return int(ended.code or 0), *capsys.readouterr()
        return 0, *capsys.readouterr()

    return called


@pytest.fixture(scope="module")
def copy() -> Iterator[Path]:
    """The project in a path with blanks, readable by everybody."""
    with tempfile.TemporaryDirectory() as folder:
        top = Path(folder)
        top.chmod(0o755)
        project = top / "a path with blanks"
        project.mkdir()
        for name in ("orchestrator", "node", "paxos", "scenarios"):
            ignored = shutil.ignore_patterns("__pycache__")
            shutil.copytree(ROOT / name, project / name, ignore=ignored)
        yield project


@pytest.fixture(scope="module")
def first(copy: Path) -> subprocess.CompletedProcess[str]:
    """The first demo of a fresh copy."""
    return lab("demo", home=copy, cwd=copy)


def instances_of(home: Path) -> list[int]:
    tables = [json.loads(path.read_text()) for path in home.glob("logs/2*/run.json")]
    return [number for table in tables for number in table["instances"].values()]


def test_demo_explains_consensus_then_shows_each_scenario_with_its_verdict(
    first: subprocess.CompletedProcess[str], copy: Path
) -> None:
    assert first.returncode == 0, first.stdout + first.stderr
    assert not first.stderr
    introduction, *runs = re.split(r"(?m)^\d/\d  ", first.stdout)
    assert introduction.startswith("Consensus means ")
    assert "Paxos" in "".join(introduction.splitlines()[:3])
    assert len(runs) == len(DEMO)
    for number, (name, run) in enumerate(zip(DEMO, runs, strict=True), start=1):
        assert run.startswith(read_scenario(find_scenario(name)).title)
        assert re.findall(r"(?m)^Instance (\d+)", run) == [str(number)]
        assert "On disk at the end" in run
        assert "Safety held over " in run
    assert "state/local/5" in runs[-1]
    assert (copy / "logs" / "latest" / "verdict.json").is_file()


def test_demo_shows_both_phases_competition_a_partition_and_why_a_value_survives(
    first: subprocess.CompletedProcess[str],
) -> None:
    rest = " ".join(first.stdout.split())
    for row in (
        "n1 → all Prepare(1.n1)",
        "n1 → all Accept(1.n1, 'apple')",
        "n1 ← all Nack(1.n1), already promised 1.n5",
        "n1 → client 'pear' is chosen; 'apple' is not",
        "n5 times out in ballot",
        "The partition heals.",
        "n5 → client 'apple' is chosen; 'pear' is not",
        "any two majorities overlap",
        "n1 ← n1 n2 n3 Accepted(1.n1)",
        "n1 n2 n3 n4 n5 killed with SIGKILL",
        "overlaps the first one, in n3",
        "n3 restarted from disk: promised 1.n1, accepted (1.n1, 'apple')",
        "n5 ← n3 Promise(1.n5), reports (1.n1, 'apple')",
        "n5 must propose 'apple'",
        "n5 → client 'apple' is chosen; 'pear' is not",
    ):
        assert row in rest, row
        rest = rest.partition(row)[2]


def test_demo_is_short_and_ends_with_the_verdict_and_a_next_step(
    first: subprocess.CompletedProcess[str],
) -> None:
    """A slow machine adds a few timeouts and retries to the usual 110 to 115 rows."""
    rows = first.stdout.splitlines()
    assert len(rows) <= 135
    assert rows[-3].startswith("Safety held: 9 rules checked over ")
    assert rows[-2].startswith("Next: ")
    assert "`make demo PROTOCOL=multi`" in rows[-1]
    # Without WORLD=local, `make state` would show the containers if they are up.
    assert "`make state WORLD=local` reads them." in " ".join(first.stdout.split())


@pytest.mark.cold
def test_multi_paxos_demo_prints_its_three_parts_in_about_100_rows(tmp_path: Path) -> None:
    run = lab("demo", "--protocol", "multi", home=tmp_path, cwd=tmp_path)
    assert run.returncode == 0, run.stdout + run.stderr
    rows = run.stdout.splitlines()
    assert len(rows) <= 120
    assert max(len(row) for row in rows if not row.startswith("Logs")) <= 80
    rest = " ".join(run.stdout.split())
    for row in (
        "n2 → n1 Forward(1 command)",
        "n1 killed with SIGKILL",
        "n2 fills the gap with a no-op",
        "get fruit: no result from n1",
        "n1 gives up ballot 1.n1",
        "Safety held: ",
    ):
        assert row in rest, row
        rest = rest.partition(row)[2]


def test_demo_fits_80_columns_and_writes_no_escapes_to_a_pipe(
    first: subprocess.CompletedProcess[str],
) -> None:
    assert ESCAPE not in first.stdout
    sentences = [row for row in first.stdout.splitlines() if not row.startswith(("Logs", "Disks"))]
    assert max(len(row) for row in sentences) <= 80


def test_scenario_after_the_demo_uses_new_instances_on_the_same_disks(
    first: subprocess.CompletedProcess[str], copy: Path
) -> None:
    assert first.returncode == 0
    again = lab("scenario", DEMO[0], "--world", "local", home=copy, cwd=copy)
    assert again.returncode == 0, again.stdout + again.stderr
    assert len(instances_of(copy)) > len(DEMO)
    numbers = instances_of(copy)
    assert sorted(numbers) == list(range(1, len(numbers) + 1))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
@pytest.mark.thorough
def test_demo_runs_as_an_unprivileged_user(copy: Path) -> None:
    try:
        subprocess.run([sys.executable, "-c", ""], user=NOBODY, check=True, capture_output=True)
    except OSError, subprocess.CalledProcessError:
        pytest.skip("this Python lies where only root can read it")
    with tempfile.TemporaryDirectory() as home:
        os.chown(home, NOBODY, NOBODY)
        run = lab("demo", home=Path(home), cwd=copy, user=NOBODY, HOME=home)
        assert run.returncode == 0, run.stdout + run.stderr


def test_scenario_prints_json_and_check_exits_according_to_its_run(
    tmp_path: Path, call: Called
) -> None:
    code, output, complaint = call("scenario", "basic", "--world", "local", "--json")
    assert code == 0, complaint
    (entry,) = json.loads(output)
    keys = {
        "verdict",
        "scenario",
        "world",
        "rules",
        "chosen",
        "violations",
        "unknown",
        "expectations",
    }
    assert entry.keys() >= keys
    assert entry["exit_code"] == 0
    assert all(expectation["met"] for expectation in entry["expectations"])
    folder = Path(entry["folder"])

    # The same folder, judged again; then without a node's log; then no log at all.
    assert call("check", str(folder))[0] == 0
    code, output, _ = call("check")
    assert code == 0
    assert f"\nRun: {folder.name}\n" in output
    (folder / "n2.jsonl").unlink()
    code, unknown, _ = call("check", str(folder), "--json")
    assert (code, json.loads(unknown)["verdict"]) == (3, "unknown")
    code, _, complaint = call("check", str(tmp_path / "none"))
    assert code == 2
    assert complaint.startswith("error: ")


def test_broken_variant_exits_1_and_uses_separate_disks(tmp_path: Path, call: Called) -> None:
    """A correct node must never recover what a broken variant wrote."""
    code, output, _ = call("scenario", "basic", "--variant", "reply-before-write")
    assert code == 1
    assert "UNSAFE" in output
    assert "R6 (durable before reply), part a" in output
    assert [path.name for path in (tmp_path / "state" / "local").iterdir()] == [
        "5-reply-before-write"
    ]
    # Its own scenario says which rule it is to break.
    code, output, _ = call("scenario", "reply-before-write", "--world", "sim")
    assert code == 1
    assert "Caught: R6 (durable before reply) was violated first" in output


def test_broken_keeps_its_logs_but_not_its_disks(
    tmp_path: Path, call: Called, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        demo, "broken_names", lambda: ["one-promise-shortest", "sync-lies-shortest"]
    )
    code, output, _ = call("broken")
    assert code == 0
    caught, logs, step = output.splitlines()[-3:]
    assert caught == "2 of 2 caught."
    assert logs.startswith("Logs: ")
    assert logs.endswith("logs/")
    assert step.startswith("Next: ")
    assert len([path for path in (tmp_path / "logs").iterdir() if not path.is_symlink()]) == 2
    assert list((tmp_path / "state" / "local").iterdir()) == []


@pytest.mark.parametrize(
    ("words", "part"),
    [
        (("scenario", "partitoin"), "no scenario 'partitoin'; did you mean partition?"),
        (("scenario", "moon"), "there is no scenario 'moon'; choose from basic, "),
        (("scenario", "reconfiguration"), "multi-replace"),
        (("variant", "joint"), "variants.md lists all of them"),
        (("scenario", "none.yaml"), "none.yaml cannot be read"),
        (("scenario", "basic", "--world", "local", "--nodes", "3"), "written for 5 nodes"),
        (("scenario", "basic", "--world", "moon"), "'moon' is not one of"),
        (("scenario",), "Missing argument 'NAME'"),
        (("demo", "--nodes", "4"), "'4' is not one of"),
        (("demo", "--nodes", "3"), "basic is written for 5 nodes, not for 3"),
        (("nonsense",), "No such command 'nonsense'"),
    ],
)
def test_usage_error_exits_2_with_a_message(
    call: Called, words: tuple[str, ...], part: str
) -> None:
    code, _, complaint = call(*words)
    assert code == 2
    assert part in complaint
    assert "Traceback" not in complaint


def test_scenarios_skips_those_for_another_cluster_size(call: Called) -> None:
    code, output, _ = call("scenarios", "--world", "sim", "--nodes", "9")
    assert code == 0
    assert "Skipped, because they need a different number of nodes: basic, " in output
    assert "Safety held" in output


def test_series_of_runs_names_the_disks_once(call: Called, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(catalog, "scenario_names", lambda: ["basic", "disk-faults"])
    code, output, _ = call("scenarios", "--world", "local")
    assert code == 0
    assert output.count("Disks: ") == 1
    assert "`make state WORLD=local` reads them." in " ".join(output.split())


def test_every_command_has_a_help_text() -> None:
    context: Any = app.make_context("paxos-lab", [], resilient_parsing=True)
    for name in app.list_commands(context):
        command = app.get_command(context, name)
        assert command is not None
        assert command.help, f"{name} has no help"
        # Some are loaded when they are called.
        loaded = command.make_context(name, [], parent=context, resilient_parsing=True).command
        assert loaded.help, f"{name} has no help of its own"


def test_list_has_a_broken_scenario_for_every_rule(call: Called) -> None:
    entries = json.loads(call("list", "--json")[1])
    assert {entry["breaks"] for entry in entries if "protocol" not in entry} == {
        None,
        "agreement",
        *(f"R{number}" for number in range(1, 8)),
    }


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_completion_prints_a_script_for_each_shell(call: Called, shell: str) -> None:
    code, script, _ = call("completion", shell)
    assert code == 0
    assert "_PAXOS_LAB_COMPLETE" in script


@pytest.mark.parametrize(
    ("typed", "completed"),
    [
        ("scenario crash-m", ["plain,crash-minority", "plain,crash-majority"]),
        ("explore --whole", ["plain,--whole-steps"]),
    ],
)
def test_shells_complete_names_and_flags(tmp_path: Path, typed: str, completed: list[str]) -> None:
    asked = lab(
        home=tmp_path,
        _PAXOS_LAB_COMPLETE="bash_complete",
        COMP_WORDS=f"paxos-lab {typed}",
        COMP_CWORD="2",
    )
    assert asked.stdout.split() == completed
