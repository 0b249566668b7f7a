"""``paxos-lab runs`` lists recorded runs, and deletes only finished ones."""

import io
import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.__main__ import main
from orchestrator.cli.main import app
from orchestrator.results.staging import held
from orchestrator.results.store import kept_runs
from orchestrator.utils.paths import HOME_VARIABLE
from orchestrator.web.files import list_runs

OLD, NEW, LIVE = "20260101-120000-basic", "20260102-120000-duel", "20260103-120000-tour"


@pytest.fixture
def logs(tmp_path: Path) -> Path:
    """Two finished runs, an active one, an entry that is not a run, and ``latest``."""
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
    return [kept.run for kept in kept_runs(logs)]


def test_runs_are_listed_newest_first_with_their_verdicts(logs: Path) -> None:
    code, output = call(logs)
    rows = output.splitlines()
    assert code == 0
    assert [row.split()[-1] for row in rows[:3]] == [LIVE, NEW, OLD]
    assert ["unfinished" in rows[0], "VIOLATED" in rows[1], "held" in rows[2]] == [True] * 3
    assert len(rows) == 4
    entries = json.loads(call(logs, "--json", OLD)[1])
    assert [(entry["run"], entry["scenario"]) for entry in entries] == [(OLD, "basic")]


@pytest.mark.parametrize(("named", "listed"), [(OLD, ("held", "ok")), (NEW, ("unknown",) * 2)])
def test_lists_show_a_verdict_only_for_its_own_run(logs: Path, named, listed) -> None:
    (logs / OLD / "events.jsonl").touch()
    (logs / OLD / "run.json").write_text(json.dumps({"run": OLD}), "utf-8")
    (logs / OLD / "verdict.json").write_text(json.dumps({"run": named, "verdict": "ok"}), "utf-8")
    # A renamed run keeps its verdict.
    (logs / OLD).rename(logs / f"{OLD}-kept")
    (in_terminal,) = json.loads(call(logs, "--json", f"{OLD}-kept")[1])
    (in_web_ui,) = list_runs(logs)
    assert (in_terminal["verdict"], in_web_ui["verdict"]) == listed


def test_run_is_removed_by_name_or_path(logs: Path) -> None:
    assert call(logs, "--remove", "--force", str(logs / NEW))[0] == 0
    assert names(logs) == [LIVE, OLD]
    assert (logs / "latest").resolve().name == OLD
    assert call(logs, "--remove", "--force", OLD)[0] == 0
    assert names(logs) == [LIVE]
    assert not (logs / "latest").is_symlink()


def test_keep_removes_all_but_the_newest_runs(logs: Path) -> None:
    code, output = call(logs, "--keep", "2", answer="y\n")
    assert code == 0
    assert "Removed 1 run" in output
    assert names(logs) == [LIVE, NEW]


@pytest.mark.parametrize("answer", ["n\n", "\n"])
def test_removal_asks_for_confirmation(logs: Path, answer: str) -> None:
    assert "Nothing was removed." in call(logs, "--keep", "0", answer=answer)[1]
    assert names(logs) == [LIVE, NEW, OLD]


def test_unanswered_prompt_removes_nothing(
    logs: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv(HOME_VARIABLE, str(logs.parent))
    monkeypatch.setattr("sys.stdin", io.StringIO())
    with pytest.raises(SystemExit) as ended:
        main(["runs", "--keep", "0"])
    assert ended.value.code == 2
    assert (
        "the confirmation prompt got no answer; use --force to skip it" in capsys.readouterr().err
    )
    assert names(logs) == [LIVE, NEW, OLD]


def test_unfinished_runs_are_not_removed(logs: Path) -> None:
    with held(logs / OLD):
        code, output = call(logs, "--keep", "0", "--force")
    assert code == 0
    assert f"{LIVE}: it has no verdict" in output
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
def test_usage_error_removes_nothing(logs: Path, words: list[str], reason: str) -> None:
    code, output = call(logs, *words)
    assert code != 0
    assert reason in output
    assert names(logs) == [LIVE, NEW, OLD]
    assert (logs / "mine").is_dir()
