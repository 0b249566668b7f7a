"""The command groups of ``paxos-lab --help``, and the generated CLI reference."""

import re

import click
import pytest
from click.shell_completion import ShellComplete
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.cli.reference import markdown
from orchestrator.live.kv_commands import CLIENT_VERBS
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.verbs import VERBS
from tests.support.paths import ROOT


def help_text(flag="--help-all"):
    """Return the output of ``paxos-lab --help-all``, or of another flag."""
    return CliRunner().invoke(app, [flag], prog_name="paxos-lab").output


def listed_commands():
    """Return the command names of ``--help-all``, in order."""
    groups = help_text().partition("Get started:")[2].partition("Exit codes:")[0]
    return re.findall(r"^  (\S+)", groups, re.MULTILINE)


def test_every_command_is_in_exactly_one_group():
    """A new command must be added to ``_GROUPS`` in orchestrator/cli/root_group.py."""
    assert "Other commands" not in help_text()
    assert sorted(listed_commands()) == sorted(app.list_commands(click.Context(app)))


def test_command_without_a_group_is_listed_last(monkeypatch):
    """A program that adds a command to ``app`` still sees it in the help."""
    monkeypatch.setitem(app.commands, "mine", click.Command("mine", help="Do my thing."))
    assert "Other commands:\n  mine  Do my thing." in help_text()
    assert listed_commands()[-1] == "mine"
    assert "  mine  Do my thing." in help_text("--help")


def test_short_help_fits_one_screen_and_points_to_the_rest():
    text = help_text("--help")
    assert len(text.splitlines()) <= 40
    assert "paxos-lab --help-all" in text


def test_command_that_the_short_help_omits_is_completed_and_suggested():
    assert "power-loss" not in help_text("--help")
    completions = ShellComplete(app, {}, "paxos-lab", "_").get_completions([], "")
    assert sorted(completion.value for completion in completions) == sorted(listed_commands())
    assert "Did you mean 'power-loss'?" in help_text("powerloss")


@pytest.mark.parametrize("name", ["await", "wait", "exits"])
def test_time_limit_is_offered_for_both_protocols(name):
    text = CliRunner().invoke(app, [name, "--help"]).output
    assert "--limit-s" in text
    assert "Multi-Paxos only" not in " ".join(text.split())


def test_step_command_explains_only_the_exit_codes_that_it_can_have():
    """Only a wait or a client's request can fail with 1, and only a request can end with 3."""
    requests = CLIENT_VERBS | {"propose", "await"}
    waits = {"wait", "learned", "applied", "exits"}
    can_fail = (requests | waits) - {"add", "remove"}
    root = click.Context(app)
    names = {name.replace("-", "_") for name in app.list_commands(root)} & {*VERBS, *MULTI_VERBS}
    explained = {}
    for name in names:
        text = CliRunner().invoke(app, [name.replace("_", "-"), "--help"]).output
        explained[name] = re.findall(r"(?:^|;)\s+(\d)\s", text.partition("Exit codes:")[2])
    assert explained["kill"] == ["0", "2"]
    assert {name for name, codes in explained.items() if "1" in codes} == can_fail
    assert {name for name, codes in explained.items() if "3" in codes} == requests


@pytest.mark.parametrize("columns", [80, 200])
def test_every_help_text_fits_80_columns(columns, monkeypatch):
    monkeypatch.setenv("COLUMNS", str(columns))
    root = app.make_context("paxos-lab", [], resilient_parsing=True)
    contexts = [
        app.get_command(root, name).make_context(name, [], parent=root, resilient_parsing=True)
        for name in app.list_commands(root)
    ]
    rows = [row for context in (root, *contexts) for row in context.get_help().splitlines()]
    assert [row for row in rows if len(row) > 80] == []


def test_cli_reference_is_up_to_date():
    """Run ``make cli-docs`` if this fails."""
    assert (ROOT / "docs/reference/cli.md").read_text(encoding="utf-8") == markdown()


def test_cli_reference_has_every_command_with_its_arguments_and_options():
    text = markdown()
    # The notes that introduce the step commands name some of them too.
    entries = re.sub(r"(?s)## Steps as commands.*?(?=###)", "", text)
    assert re.findall(r"^(?:### |- \[?)`([a-z-]+)", entries, re.MULTILINE) == listed_commands()
    propose = text.partition("- [`propose AT VALUE`](scenario-format.md#propose)")[2].split("\n")[0]
    assert "`--timeout-ms N`" in propose
    assert "`--[no-]background`" in propose
    assert "--json" not in propose
    assert text.count("| `-q, --quiet` | Print only the verdict.") == 1
    assert "| `--world [docker\\|local\\|sim]` |" in text
