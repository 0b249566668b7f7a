"""A suggested command, such as the one after "Again:", works in the directory in which it was printed."""

import os
import shlex

import pytest

from orchestrator.utils import command_hints
from orchestrator.utils.command_hints import typed
from orchestrator.utils.repeat_hints import command_to_repeat
from tests.support.paths import ROOT

PROGRAM = ROOT / ".venv/bin/paxos-lab"
ARGUMENTS = ["scenario", "basic", "--world", "sim"]


def words_of(target):
    return shlex.split(command_to_repeat(ARGUMENTS[:2], {"world": "sim"}, target=target))


def test_in_the_clone_it_uses_make_or_the_relative_path(monkeypatch):
    monkeypatch.chdir(ROOT)
    assert words_of("scenario-basic") == ["make", "scenario-basic", "WORLD=sim"]
    assert words_of(None) == [".venv/bin/paxos-lab", *ARGUMENTS]


@pytest.mark.parametrize("target", [None, "scenario-basic"])
def test_outside_the_clone_it_names_the_program_as_the_shell_finds_it(
    target, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", os.devnull)
    assert words_of(target) == [str(PROGRAM), *ARGUMENTS]
    monkeypatch.setenv("PATH", str(PROGRAM.parent))
    assert words_of(target) == ["paxos-lab", *ARGUMENTS]


@pytest.mark.parametrize(
    ("written", "printed"),
    [
        ("Next: `make web` shows it.", "Next: `paxos-lab web` shows it."),
        (
            "`make down WORLD=local` or `paxos-lab runs`",
            "`paxos-lab down --world local` or `paxos-lab runs`",
        ),
        ("`.venv/bin/paxos-lab status`", "`paxos-lab status`"),
        ("`make setup-dev`", f"`make -C {shlex.quote(str(ROOT))} setup-dev`"),
        (
            "See docs/how-to/model-check-and-fuzz.md.",
            f"See {ROOT}/docs/how-to/model-check-and-fuzz.md.",
        ),
        ("'cfg' is 'run SEED=42 FORCE=0'", "'cfg' is 'run SEED=42 FORCE=0'"),
    ],
)
def test_message_outside_the_clone_needs_nothing_of_its_directory(
    written, printed, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(PROGRAM.parent))
    assert typed(written) == printed
    monkeypatch.setenv("PATH", os.devnull)
    in_full = printed.replace("`paxos-lab ", f"`{shlex.quote(str(PROGRAM))} ")
    assert typed(written) == typed(in_full) == in_full


def test_daemon_leaves_the_rewriting_to_the_command_that_prints(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(command_hints, "_knows_readers_directory", True)
    command_hints.ignore_working_directory()
    assert typed("`make down`") == "`make down`"


def test_installed_package_keeps_a_target_that_only_a_clone_has():
    assert typed("run `make setup-dev`", installed=True) == "run `make setup-dev`"
