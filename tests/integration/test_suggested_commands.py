"""The command line and make accept each command and option that the source suggests.

Commands are only parsed. ``cli/test_hints.py`` also runs some.
"""

import ast
import functools
import io
import json
import os
import re
import shlex
import subprocess
from types import SimpleNamespace

import click
import pytest
from click.testing import CliRunner
from rich.console import Console

from orchestrator.backends.docker import teardown
from orchestrator.cli.main import app
from orchestrator.console.report import show_places
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import typed
from orchestrator.utils.option_hints import option
from orchestrator.utils.repeat_hints import command_to_repeat
from paxos.events import encode
from tests.support.core.checker_cases import GOOD
from tests.support.core.log_builder import build
from tests.support.paths import ROOT
from tests.support.terminal import terminal
from tests.support.transcripts import shell

__all__ = ["shell", "terminal"]

ANY = "ANY"
"""Replaces each field of an f-string."""
NOT_SUGGESTIONS = {"command_hints.py", "cluster_hints.py", "option_hints.py"}
QUOTED = re.compile(r"`((?:make|paxos-lab) [^`]+)`")
BARE = re.compile(r"(?m)(?:^ *|: )((?:make|paxos-lab) [^`\n]+)$")
VARIABLES = set(
    re.findall(
        r"[A-Z_]{3,}",
        " ".join(re.findall(r"(?m)^takes\.\S+ := (.*)", (ROOT / "Makefile").read_text())),
    )
)


@functools.cache
def source_nodes():
    """Return each node of the source's syntax trees with its place, except for docstrings."""
    nodes = []
    for path in (
        file for top in ("orchestrator", "paxos", "node") for file in (ROOT / top).rglob("*.py")
    ):
        text = path.read_text(encoding="utf-8")
        if path.name in NOT_SUGGESTIONS or not re.search(r"make|paxos-lab|option\(", text):
            continue
        skipped = set()
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
                skipped.add(node.value)
            elif isinstance(node, ast.JoinedStr):
                skipped.update(node.values)
            if isinstance(node, ast.expr) and node not in skipped:
                nodes.append((f"{path.relative_to(ROOT)}:{node.lineno}", node))
    return nodes


def text_of(node):
    """Return the text of a string literal, or "" for another node."""
    if isinstance(node, ast.JoinedStr):
        text = "".join(text_of(part) or ANY for part in node.values)
        # A field directly after a word adds optional words, as in "up{protocol.option}".
        return re.sub(rf"(?<=[a-z]){ANY}", "", text)
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else ""


def commands_in_source():
    """Return the place of each command that a string contains, or that ``ClusterHints`` builds."""
    places = {}
    for place, node in source_nodes():
        text = text_of(node)
        for command in QUOTED.findall(text) + BARE.findall(text):
            places[command.partition(" > ")[0]] = place
        if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "make" and node.args:
            first = node.args[0]
            choices = [first.body, first.orelse] if isinstance(first, ast.IfExp) else [first]
            for target in filter(None, (text_of(choice).lower() for choice in choices)):
                hints = ClusterHints(None if target == "clean" else "local", 3, "multi")
                places[hints.make(target, *("n1" for _ in node.args[1:]))] = place
    for path in (ROOT / "web").glob("*/*words.js"):
        text = re.sub(r"\$\{.*?\}", ANY, path.read_text(encoding="utf-8"))
        # A template literal escapes its backticks.
        places |= dict.fromkeys(QUOTED.findall(text.replace("\\`", "`")), path.name)
    return places


def parser_error(words):
    """Return the reason why the command line rejects these arguments, or ""."""
    root = click.Context(app)
    try:
        if words[0].startswith("-"):
            app.make_parser(root).parse_args(words)
        elif words[0] not in {"COMMAND", ANY}:
            name, command, arguments = app.resolve_command(root, words)
            command.make_context(name, arguments, root)
    except click.MissingParameter as error:
        # A message may name a command without any of its arguments.
        return error.format_message() if len(words) > 1 else ""
    except click.BadParameter as error:
        return "" if ANY in error.format_message() else error.format_message()
    except click.UsageError as error:
        return error.format_message()
    return ""


def error_of(command):
    """Return the reason why a command fails in a clone or in an installed package, or ""."""
    program, *words = shlex.split(re.sub(r"(?<==)(N\b|\{\w+\})", ANY, command), comments=True)
    if program != "make":
        return parser_error(words)
    done = subprocess.run(
        ["make", "--dry-run", "--old-file=setup", "--old-file=setup-dev", *words],
        cwd=ROOT,
        env={"PATH": os.environ["PATH"]},
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode or done.stderr:
        return done.stderr or "make failed"
    for arguments in re.findall(r"(?m)^\.venv/bin/paxos-lab (.*)", done.stdout):
        installed = typed(f"`{shlex.join([program, *words])}`", installed=True).strip("`")
        return parser_error(shlex.split(arguments)) or parser_error(shlex.split(installed)[1:])
    return ""


def test_each_command_in_the_source_is_accepted():
    commands = commands_in_source()
    assert {"make down", "paxos-lab get fruit", "make state WORLD=local NODES=3"} <= set(commands)
    errors = {(place, command): error_of(command) for command, place in commands.items()}
    assert {key: error for key, error in errors.items() if error} == {}


@pytest.mark.parametrize(
    "command",
    [
        "make state --protocol multi",
        "make down PROTOCOL=multi",
        "make up WORLD=moon",
        "make scenario-broken/ignore-accepted",
        "paxos-lab up --force",
        "paxos-lab propose n1",
        "paxos-lab mend",
    ],
)
def test_wrong_command_is_rejected(command):
    assert error_of(command)


def test_each_option_in_the_source_is_a_flag_and_a_make_variable():
    calls = (node for _, node in source_nodes() if isinstance(node, ast.Call))
    names = {text_of(call.args[0]) for call in calls if getattr(call.func, "id", "") == "option"}
    # A name in a variable has no text to check.
    names.discard("")
    # The reference is generated from the command line.
    flags = set(re.findall(r"--[\w-]+", (ROOT / "docs/reference/cli.md").read_text()))
    assert "force" in names
    assert {f"--{name}" for name in names} <= flags
    assert {name.upper() for name in names} <= VARIABLES


@pytest.mark.parametrize(
    ("from_make", "spelling"), [("1", "PROTOCOL=multi"), ("", "--protocol multi")]
)
def test_option_follows_the_caller_and_a_users_text_stays_intact(monkeypatch, from_make, spelling):
    monkeypatch.setenv("PAXOS_LAB_FROM_MAKE", from_make)
    assert option("protocol", "multi") == spelling
    text = "'cfg' is 'run SEED=42 FORCE=0'"
    assert typed(text) == text


@pytest.mark.parametrize(
    ("arguments", "variables"),
    [
        ("fuzz --classes a.py --protocol multi", ["CLASSES", "PROTOCOL=multi"]),
        ("fuzz --classes a.py --variant a", ["CLASSES", "VARIANT"]),
        ("fuzz --world local --seeds 3", ["SEEDS", "WORLD=local", "SEED=N"]),
        ("fuzz --seeds a", ["SEEDS"]),
        ("fuzz --seeds 0", ["SEEDS=0"]),
        ("fuzz --time inf", ["TIME"]),
        ("bench --protocol multi --nodes 5", ["PROTOCOL=multi", "NODES=5"]),
        ("bench --protocol multi --world sim", ["PROTOCOL=multi", "WORLD=sim"]),
    ],
)
def test_error_names_variables_under_make_and_flags_without(
    monkeypatch, shell, arguments, variables
):
    def error():
        return re.split("(?i)error:", shell.run(arguments, 2))[1]

    flags = re.findall(r"--(\w+)", error())
    assert flags == [variable.partition("=")[0].lower() for variable in variables]
    monkeypatch.setenv("PAXOS_LAB_FROM_MAKE", "1")
    assert re.findall(r"\b[A-Z]{4,}(?:=\w+)?|--\w+", error()) == variables


def test_advice_of_state_works_with_make_and_without(terminal):
    def make_state(*variables):
        command = ["make", "--silent", "--old-file=setup", "state", "WORLD=local", *variables]
        settings = {"PATH": os.environ["PATH"], "PAXOS_LAB_HOME": str(terminal.home)}
        return subprocess.check_output(command, cwd=ROOT, env=settings, text=True)

    for cluster in ("3", "3-multi"):
        disk = terminal.home / "state/local" / cluster / "n1"
        disk.mkdir(parents=True)
        (disk / "segment-1").touch()
    (variable,) = re.findall(r"add (.*multi)\.", make_state())
    assert "3 nodes, Multi-Paxos" in make_state(variable)
    (flag,) = re.findall(r"add (.*multi)\.", terminal.done("state --world local"))
    assert "3 nodes, Multi-Paxos" in terminal.done(f"state --world local {flag}")


def test_command_that_repeats_a_broken_scenario_is_accepted(shell):
    printed = shell.run("scenario broken/ignore-accepted --world sim --seed 1", 1)
    (again,) = re.findall(r"(?m)^Again: (.*)", printed)
    assert error_of(again) == ""


@pytest.mark.parametrize(
    "arguments",
    [
        "scenario basic --world sim --nodes 5 --seed 0",
        "fuzz --seeds 1..2 --jobs 1 --nodes 3",
        "fuzz --seeds 1..2 --jobs 1 --recover",
        "fuzz --seeds 1..2 --jobs 1 --nodes 5 --quorums 2,4",
        "fuzz --seeds 1..1 --jobs 1 --protocol multi --replace",
    ],
)
def test_command_that_repeats_a_run_is_accepted_and_keeps_its_options(terminal, arguments):
    (again,) = re.findall(r"Again: (.*)", terminal.done(arguments))
    assert error_of(again) == ""
    installed = typed(f"`{again}`", installed=True).strip("`")
    assert sorted(installed.split()[1:]) == sorted(arguments.replace("--jobs 1", "").split())


@pytest.mark.parametrize("target", ["fuzz", None])
@pytest.mark.parametrize("path", ["week 3/my paxos.py", "bob's/paxos.py", "$HOME/paxos.py"])
def test_command_that_repeats_a_run_passes_a_path_unchanged(target, path):
    words = shlex.split(command_to_repeat(["fuzz"], {"classes": path}, target=target))
    if words[0] == "make":
        dry_run = [*words, "--dry-run", "--old-file=setup"]
        settings = {"PATH": os.environ["PATH"]}
        words = shlex.split(subprocess.check_output(dry_run, cwd=ROOT, env=settings, text=True))
    assert words[-2:] == ["--classes", path]


def test_check_under_make_names_a_command_that_shows_the_rest(tmp_path, monkeypatch):
    log = tmp_path / "events.jsonl"
    log.write_bytes(b"".join(encode(event) for event in build(GOOD) if event["seq"] % 3))
    monkeypatch.setenv("PAXOS_LAB_FROM_MAKE", "1")
    printed = CliRunner().invoke(app, ["check", str(log)]).output
    ((flag, suggested),) = re.findall(r"(--\w+) of `([^`]+)`", printed)
    _, *words = shlex.split(suggested)
    verdict = json.loads(CliRunner().invoke(app, [*words, flag, str(log)]).output)
    assert len(verdict["unknown"]) > printed.count("\n- ")


def test_up_with_a_variant_says_that_the_code_is_broken(terminal):
    printed = terminal.done("up --world local --nodes 3 --protocol multi --variant no-sessions")
    assert "broken" in printed
    assert "--disk-faults" not in printed + terminal.done("status")


@pytest.mark.parametrize(("command", "has_force"), [("clean", True), ("list", False)])
def test_unanswered_prompt_suggests_force_only_where_it_exists(
    shell, tmp_path, monkeypatch, command, has_force
):
    (tmp_path / "state/local/5/n1").mkdir(parents=True)
    monkeypatch.setattr("sys.stdin", io.StringIO())
    # Give `list` a prompt like the one that `scenario` shows at a terminal.
    monkeypatch.setattr(app.commands["list"], "callback", lambda **_: click.confirm("Continue?"))
    assert ("--force" in shell.run(command, 2)) == has_force


def test_lists_of_disks_fit_80_columns(shell, tmp_path, monkeypatch, capsys):
    place = "the volumes paxos-lab-5_state-n1 to paxos-lab-5_state-n5; `make state` reads them"
    show_places(Console(width=80), [SimpleNamespace(folder=tmp_path / "logs/run")], [place])
    for cluster in ("3-multi", "5-multi", "7-multi", "9-multi"):
        (tmp_path / "state/local" / cluster / "n1").mkdir(parents=True)
    # Leave out the Compose files that other tests have generated in the project's folder.
    monkeypatch.setattr(teardown, "PROJECT", tmp_path)
    monkeypatch.setattr("sys.stdin", io.StringIO("n\n"))
    printed = capsys.readouterr().out + shell.run("clean")
    assert "state-n5" in printed
    assert "9-multi" in printed
    assert max(map(len, printed.splitlines())) <= 80


def test_path_with_spaces_stays_on_one_line(tmp_path, capsys):
    path = "/courses" + "/autumn term week three" * 4
    show_places(Console(width=80), [SimpleNamespace(folder=tmp_path)], [f"{path}; read them"])
    assert path in capsys.readouterr().out
