"""The web UI shows a verdict only with the log for which it was made."""

import json
from pathlib import Path
from zipfile import ZipFile

import pytest

from paxos.check import check_and_replay_path
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH
from tests.support.web.nodejs import ask_node

RELEASED = ROOT / "tests" / "released"
NAMES = ("events.jsonl", "run.json", "verdict.json", "why.json")
SAFE = "3.0.0/runs/by-hand-sim.zip"
REAL = "3.0.0/runs/live-faults.zip"
TWO_CHOSEN = "3.0.0/runs/disjoint-quorums-shortest-sim.zip"
MULTI = "3.0.0/multi/runs/manual-sim.zip"


def stored(run: str | Path) -> dict[str, str]:
    with ZipFile(RELEASED / run) as archive:
        names = [name for name in archive.namelist() if Path(name).name in NAMES]
        return {Path(name).name: archive.read(name).decode() for name in names}


def shown(files: dict[str, str]) -> dict:
    return ask_node("own_verdict.mjs", files)


def assert_no_verdict(files: dict[str, str]) -> None:
    view = shown(files)
    assert (view["verdict"], view["whyCount"]) == (None, 0)
    assert "verdict.json" in view["notice"]


def test_stored_runs_keep_their_own_verdicts():
    runs = map(stored, sorted(RELEASED.glob(f"{'*' if THOROUGH else '3.0.0'}/**/runs/*.zip")))
    checked = [files for files in runs if {"events.jsonl", "verdict.json"} <= files.keys()]
    assert checked
    for files in checked:
        view = shown(files)
        assert view["verdict"] == json.loads(files["verdict.json"])["verdict"], view["notice"]


@pytest.mark.parametrize("run", [REAL, MULTI])
@pytest.mark.parametrize("damage", ["torn", "repeated", "gap"])
def test_damaged_log_keeps_the_verdict_that_was_made_for_it(run, damage, tmp_path):
    rows = stored(run)["events.jsonl"].splitlines(keepends=True)
    log = "".join(
        {
            "torn": [*rows[:-1], rows[-1][:20]],
            "repeated": [*rows[:30], *rows[29:]],
            "gap": [*rows[:30], *rows[31:]],
        }[damage]
    )
    (tmp_path / "events.jsonl").write_text(log, encoding="utf-8")
    verdict = check_and_replay_path(tmp_path).as_json()
    view = shown({"events.jsonl": log, "verdict.json": json.dumps(verdict)})
    assert view["verdict"] == verdict["verdict"], view["notice"]


@pytest.mark.parametrize(
    ("run", "other"),
    [
        (TWO_CHOSEN, SAFE),
        (SAFE, TWO_CHOSEN),
        (MULTI, SAFE),
        (SAFE, MULTI),
        (REAL, "1.0.0/runs/live-faults.zip"),
    ],
)
@pytest.mark.parametrize("others", [NAMES[1:], NAMES[2:]])
def test_verdict_of_another_run_is_not_shown(run, other, others):
    foreign = {name: text for name, text in stored(other).items() if name in others}
    assert_no_verdict(stored(run) | foreign)


@pytest.mark.parametrize("run", [REAL, MULTI])
def test_verdict_of_the_whole_log_is_not_shown_with_a_part(run):
    files = stored(run)
    rows = files["events.jsonl"].splitlines(keepends=True)
    assert_no_verdict(files | {"events.jsonl": "".join(rows[:-5])})


@pytest.mark.parametrize("run", [TWO_CHOSEN, MULTI])
def test_verdict_that_cites_events_of_other_times_is_not_shown(run):
    files = stored(run)
    events = [json.loads(row) for row in files["events.jsonl"].splitlines()]
    later = "".join(json.dumps(event | {"at_ns": event["at_ns"] + 1}) + "\n" for event in events)
    assert_no_verdict(files | {"events.jsonl": later})


def test_safe_verdict_is_not_shown_with_two_chosen_values():
    assert_no_verdict(stored(TWO_CHOSEN) | {"verdict.json": '{"verdict": "ok"}'})
