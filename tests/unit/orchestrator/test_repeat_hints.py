"""The command after "Again:" works in the directory in which it was printed."""

import os
import shlex

import pytest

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
