"""``paxos-lab runs``: lists what there is, and removes nothing but finished runs."""

import io
import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.__main__ import app, main
from orchestrator.results.staging import held
from orchestrator.results.store import kept_runs
from orchestrator.utils.paths import HOME_VARIABLE
from tests.support.fakes import pretend_disk_of_windows

OLD, NEW, LIVE = "20260101-120000-basic", "20260102-120000-duel", "20260103-120000-tour"


@pytest.fixture
def logs(tmp_path: Path) -> Path:
    """Two runs, one that is written, what is no run, and ``latest``."""
    logs = tmp_path / "logs"
    for name, verdict in ((OLD, "ok"), (NEW, "violated"), (LIVE, None)):
        folder = logs / name
        folder.mkdir(parents=True)
        (folder / "run.json").write_text(json.dumps({"scenario": name[16:]}), "utf-8")
        if verdict is not None:
            (folder / "verdict.json").write_text(json.dumps({"verdict": verdict}), "utf-8")
    (logs / "20260101-120000-notes").mkdir()
    (logs / "mine").mkdir()
    (logs / "mine" / "run.json").write_text("{}", "utf-8")
    (logs / "latest").symlink_to(NEW)
    return logs


def call(logs: Path, *words: str, answer: str = "") -> tuple[int, str]:
    """Exit code and output of the command."""
    runner = CliRunner(env={HOME_VARIABLE: str(logs.parent)})
    done = runner.invoke(app, ["runs", *words], input=answer)
    return done.exit_code, f"{done.output}{done.exception or ''}"


def names(logs: Path) -> list[str]:
    """The runs that are there, the newest first."""
    return [one.run for one in kept_runs(logs)]


def test_the_newest_run_comes_first_with_its_verdict(logs: Path) -> None:
    """What is no run is not listed, whatever it is called."""
    code, told = call(logs)
    rows = told.splitlines()
    assert code == 0
    assert [row.split()[-1] for row in rows[:3]] == [LIVE, NEW, OLD]
    assert ["unfinished" in rows[0], "VIOLATED" in rows[1], "held" in rows[2]] == [True] * 3
    assert len(rows) == 4
    entries = json.loads(call(logs, "--json", OLD)[1])
    assert [(one["run"], one["scenario"]) for one in entries] == [(OLD, "basic")]


def test_a_run_is_removed_by_its_name_or_its_path(logs: Path) -> None:
    """And ``latest`` leads to a run that is there."""
    assert call(logs, "--remove", "--force", str(logs / NEW))[0] == 0
    assert names(logs) == [LIVE, OLD]
    assert (logs / "latest").resolve().name == OLD
    assert call(logs, "--remove", "--force", OLD)[0] == 0
    assert names(logs) == [LIVE]
    assert not (logs / "latest").is_symlink()


def test_a_run_is_removed_from_a_disk_of_windows(
    logs: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It is held meanwhile, and nothing that is open can be renamed there."""
    pretend_disk_of_windows(monkeypatch)
    assert call(logs, "--remove", "--force", OLD)[0] == 0
    assert names(logs) == [LIVE, NEW]


def test_old_runs_go_and_the_newest_stay(logs: Path) -> None:
    """As many as one wants."""
    code, told = call(logs, "--keep", "2", answer="y\n")
    assert code == 0
    assert "Removed 1 run" in told
    assert names(logs) == [LIVE, NEW]


@pytest.mark.parametrize("answer", ["n\n", "\n"])
def test_it_asks_before_it_removes(logs: Path, answer: str) -> None:
    """Whoever only presses Enter keeps all."""
    assert "Nothing was removed." in call(logs, "--keep", "0", answer=answer)[1]
    assert names(logs) == [LIVE, NEW, OLD]


def test_without_an_answer_nothing_is_done(
    logs: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A script that forgot --force is told so, and not of faults that were undone."""
    monkeypatch.setenv(HOME_VARIABLE, str(logs.parent))
    monkeypatch.setattr("sys.stdin", io.StringIO())
    with pytest.raises(SystemExit) as ended:
        main(["runs", "--keep", "0"])
    assert ended.value.code == 2
    assert (
        "the confirmation prompt got no answer; use --force to skip it" in capsys.readouterr().err
    )
    assert names(logs) == [LIVE, NEW, OLD]


def test_what_is_written_stays(logs: Path) -> None:
    """A run without a verdict, and one that its writer holds."""
    with held(logs / OLD):
        code, told = call(logs, "--keep", "0", "--force")
    assert code == 0
    assert f"{LIVE}: it has no verdict" in told
    assert names(logs) == [LIVE, OLD]


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        (["--remove"], "needs the name of a run"),
        (["--remove", "mine"], "mine is not a run"),
        (["--remove", "--force", ".."], ".. is not a run"),
        (["--remove", "--force", "20260101-120000-notes"], "is not a run"),
        (["--remove", "--keep", "1", OLD], "--remove cannot be combined with --keep"),
        (["--keep", "1", OLD], "takes no run names"),
    ],
)
def test_a_wrong_call_removes_nothing(logs: Path, words: list[str], reason: str) -> None:
    """It says what is wrong."""
    code, told = call(logs, *words)
    assert code != 0
    assert reason in told
    assert names(logs) == [LIVE, NEW, OLD]
    assert (logs / "mine").is_dir()
