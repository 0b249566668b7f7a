"""The verdict of a run of several parts is the worst of them all, including those that are gone."""

import json
import shutil

import pytest

from orchestrator.results.store import kept_runs
from orchestrator.results.whole_run import save_results, whole_run_of
from orchestrator.web.files import list_runs

FIRST = "20260101-120000-live"
SECOND, THIRD = f"{FIRST}-part-2", f"{FIRST}-part-3"


def store(logs, verdicts, **description):
    """Write a directory for each name, without `parts.json`, and return the last."""
    for name, verdict in verdicts.items():
        folder = logs / name
        folder.mkdir()
        (folder / "events.jsonl").touch()
        (folder / "run.json").write_text(json.dumps({"run": name, **description}))
        if verdict is not None:
            (folder / "verdict.json").write_text(json.dumps({"verdict": verdict}))
    return folder


@pytest.mark.parametrize(
    ("verdicts", "verdict", "exit_code", "worst"),
    [
        ({FIRST: "ok", SECOND: "ok"}, "ok", 0, SECOND),
        ({FIRST: "violated", SECOND: "violated", THIRD: "ok"}, "violated", 1, FIRST),
        (
            {FIRST: "ok", f"{SECOND}-joined": "violated", SECOND: "ok"},
            "violated",
            1,
            f"{SECOND}-joined",
        ),
        ({FIRST: "ok", SECOND: None, THIRD: "ok"}, "unknown", 3, SECOND),
        ({SECOND: None, FIRST: "ok"}, "unknown", 3, SECOND),
        ({FIRST: "ok", THIRD: "ok"}, "unknown", 3, THIRD),
        ({f"{FIRST}-2": "violated", FIRST: "ok", SECOND: "ok"}, "ok", 0, SECOND),
    ],
    ids=["safe", "early", "joined", "lost", "still open", "deleted", "another run"],
)
def test_whole_run_has_the_worst_result(tmp_path, verdicts, verdict, exit_code, worst):
    last = store(tmp_path, verdicts)
    whole_run = whole_run_of(last)
    assert (whole_run.verdict, whole_run.exit_code) == (verdict, exit_code)
    assert whole_run.worst_folder().name == worst
    (entry,) = (entry for entry in list_runs(tmp_path) if entry["run"] == last.name)
    assert (entry["verdict"], entry["part_verdict"]) == (verdict, "ok")
    (kept,) = (kept for kept in kept_runs(tmp_path) if kept.run == last.name)
    assert (kept.verdict == "held", kept.part_verdict) == (verdict == "ok", "held")


def test_run_of_one_directory_has_no_parts(tmp_path):
    assert whole_run_of(store(tmp_path, {FIRST: "ok"})) is None


def test_first_part_alone_is_not_the_whole_run(tmp_path):
    assert whole_run_of(store(tmp_path, {FIRST: "ok"}, next_part=SECOND)).verdict == "unknown"


def test_copied_part_is_not_the_whole_run(tmp_path):
    last = store(tmp_path, {FIRST: "violated", SECOND: "ok"})
    assert whole_run_of(shutil.copytree(last, tmp_path / "copy")).verdict == "violated"
    assert whole_run_of(shutil.copytree(last, tmp_path / "elsewhere/copy")).verdict == "unknown"


@pytest.mark.parametrize(("verdict", "exit_code"), [("ok", 0), ("violated", 1)])
def test_saved_results_outlast_deleted_directories(tmp_path, verdict, exit_code):
    last = store(tmp_path, {SECOND: "ok"})
    outcomes = [{"run": name, "verdict": "ok", "exit_code": 0} for name in (FIRST, SECOND)]
    joined = {"run": f"{SECOND}-joined", "verdict": verdict, "exit_code": exit_code}
    save_results(last, [*outcomes, joined])
    assert (whole_run_of(last).verdict, whole_run_of(last).exit_code) == (verdict, exit_code)


@pytest.mark.parametrize(
    "parts", [7, [7], [{}], [{"run": "../x", "verdict": "ok", "exit_code": 0, "note": ""}]]
)
def test_malformed_saved_results_are_ignored(tmp_path, parts):
    last = store(tmp_path, {FIRST: "violated", SECOND: "ok"})
    (last / "parts.json").write_text(json.dumps({"parts": parts}))
    assert whole_run_of(last).verdict == "violated"
