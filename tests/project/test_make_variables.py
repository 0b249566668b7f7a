"""Each make target passes on or refuses each variable on its command line."""

import json
import os
import re
import shlex
import subprocess

import click
import pytest

from orchestrator.cli.main import app
from tests.support.paths import ROOT

MAKEFILE = (ROOT / "Makefile").read_text(encoding="utf-8")
TARGETS = [one.replace("%", "basic") for one in re.findall(r"(?m)^([a-z%-]+):.*## ", MAKEFILE)]
INTERNAL = {"LAB", "PY", "MAKECMDGOALS", "MAKEFILE_LIST", "MAKELEVEL"}
VARIABLES = sorted(set(re.findall(r"\$\(([A-Z_]+)\)", MAKEFILE)) - INTERNAL)
RELEASED = json.loads((ROOT / "tests/released/interface.json").read_bytes())["make"]


def make(words, **environment):
    return subprocess.run(
        ["make", "--dry-run", "--no-print-directory", "--old-file=setup", *shlex.split(words)],
        cwd=ROOT,
        env={"PATH": os.environ["PATH"], **environment},
        capture_output=True,
        text=True,
        check=False,
    )


def flag_of(variable):
    return "--" + variable.lower().replace("_", "-")


def flags_of(recipe):
    """Return the options of the paxos-lab command in a recipe."""
    flags = set()
    for name in re.findall(r"(?m)^\.venv/bin/paxos-lab (\S+)", recipe):
        command = app.get_command(click.Context(app), name)
        context = command.make_context(name, [], resilient_parsing=True)
        flags |= {flag for option in context.command.params for flag in option.opts}
    return flags


@pytest.mark.parametrize("target", TARGETS)
def test_target_passes_on_or_refuses_each_variable(target):
    plain = make(target)
    assert plain.returncode == 0, plain.stderr
    flags = flags_of(plain.stdout)
    # `demo` and `scenarios` have always failed with CLASSES.
    released = set(RELEASED.get(f"make {target.replace('basic', 'NAME')}", ())) - {"CLASSES"}
    for variable in VARIABLES:
        done = make(f"{target} {variable}=77")
        if done.returncode:
            assert f"does not take {variable}." in done.stderr
            assert not done.stdout
            assert flag_of(variable) not in flags
            assert variable not in released
        else:
            added = set(done.stdout.split()) - set(plain.stdout.split())
            assert added, variable
            assert not flags or {word for word in added if word.startswith("--")} <= flags


@pytest.mark.parametrize(
    ("target", "variables"),
    [
        ("up", "VARIANT DISK_FAULTS WORLD"),
        ("down", "WORLD PROTOCOL"),
        ("explore", "CLASSES VARIANT NODES DISK_FAULTS JOBS"),
        ("fuzz", "SEED JOBS"),
        ("variants", "VARIANT JOBS"),
        ("scenarios", "VARIANT"),
        ("site", "RUN"),
    ],
)
def test_variable_from_the_environment_is_still_ignored(target, variables):
    assert make(target, **dict.fromkeys(variables.split(), "sim")).stdout == make(target).stdout


@pytest.mark.parametrize("target", ["up", "down", "replace"])
def test_simulator_on_the_command_line_does_not_select_a_real_cluster(target):
    assert "--world 'sim'" in make(f"{target} WORLD=sim").stdout


def test_one_of_several_goals_may_take_a_variable():
    up, scenario = make("up scenario-partition STEP=1 PYTHON=python3 PORT=").stdout.splitlines()
    assert "--step" in scenario
    assert "--step" not in up


def test_no_goal_checks_the_built_in_code_in_place_of_the_given_classes():
    for level in "01":
        done = make("fuzz explore CLASSES=mine.py", MAKELEVEL=level)
        assert (done.returncode, done.stdout) == (2, "")


def test_nested_make_accepts_the_variables_of_its_caller():
    assert make("demo", MAKELEVEL="1", MAKEFLAGS=" -- PYTEST_ARGS=-x").returncode == 0


def test_every_make_command_in_the_docs_and_messages_is_accepted():
    paths = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *ROOT.glob("docs/**/*.md")]
    paths += ROOT.glob("orchestrator/**/*.py")
    text = "\n".join(path.read_text(encoding="utf-8") for path in paths)
    commands = re.findall(r"\bmake ([a-z][\w-]*(?: [A-Z_]+=[^\s`]+)+)", text)
    assert commands
    for command in {re.sub(r"=\S+", "=1", one) for one in commands}:
        assert make(command).returncode == 0, command
