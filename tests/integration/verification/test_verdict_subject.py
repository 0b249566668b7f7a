"""A verdict says which code it is about, unless the reader can assume that."""

import json

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.utils.paths import HOME_VARIABLE
from paxos.events.subject import BUILT_IN, EXTERNAL, UNIDENTIFIED, subject_of, subject_sentence
from tests.support.paths import ROOT

RELEASED = ROOT / "tests/released"
VARIANT = "promise-omits-accepted"
BROKEN = f"the broken variant {VARIANT}"


def printed(home, *words):
    result = CliRunner(env={HOME_VARIABLE: str(home)}).invoke(app, list(map(str, words)))
    return " ".join(result.output.split())


@pytest.mark.parametrize(
    ("command", "subject"),
    [
        ("scenario disjoint-quorums --world sim --seed 1", BUILT_IN),
        (f"scenario basic --world sim --seed 1 --variant {VARIANT}", BROKEN),
        ("fuzz --seeds 1..2 --jobs 1", BUILT_IN),
        (f"fuzz --seeds 1..50 --jobs 1 --variant {VARIANT}", BROKEN),
        ("fuzz --seeds 1..1 --jobs 1 --protocol multi", BUILT_IN),
        ("explore --ballots 1 --limit 100", BUILT_IN),
        (f"explore --limit 100 --variant {VARIANT}", BROKEN),
        ("explore --limit 100 --jobs 1 --protocol multi", BUILT_IN),
    ],
)
def test_command_names_the_code_that_it_ran(tmp_path, command, subject):
    assert subject_sentence(subject) in printed(tmp_path, *command.split())


@pytest.mark.parametrize("name", ["basic", "multi-log"])
def test_safe_scenario_does_not_name_the_built_in_code(tmp_path, name):
    text = printed(tmp_path, "scenario", name, "--world", "sim", "--seed", 1)
    assert "Safety held" in text
    assert subject_sentence(BUILT_IN) not in text


@pytest.mark.parametrize("file", ["", "events.jsonl"])
@pytest.mark.parametrize(
    ("run", "subject"),
    [
        ("0.1.0/runs/torn-local", BUILT_IN),
        (f"0.1.0/runs/{VARIANT}-shortest-local", BROKEN),
        ("0.2.0/runs/try-class-passed", "a user's own classes"),
        ("0.2.0/runs/try-program-failed", EXTERNAL),
    ],
)
def test_check_names_the_code_of_a_stored_run(tmp_path, run, file, subject):
    assert subject_sentence(subject) in printed(tmp_path, "check", RELEASED / run / file)


def test_log_without_a_run_description_is_not_attributed_to_the_built_in_code(tmp_path):
    rows = (RELEASED / "0.2.0/runs/by-hand-sim/events.jsonl").read_bytes().splitlines(keepends=True)
    log = tmp_path / "foreign.jsonl"
    log.write_bytes(b"".join(row for row in rows if json.loads(row)["node"].startswith("n")))
    assert subject_sentence(UNIDENTIFIED) in printed(tmp_path, "check", log)


def test_variant_name_cannot_control_the_terminal():
    assert subject_of("x\nSafety held.\x1b[2J").isprintable()
