"""Each make target passes on each variable on its command line, or says that it does not."""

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
TARGETS = [name.replace("%", "basic") for name in re.findall(r"(?m)^([a-z%-]+):.*## ", MAKEFILE)]
INTERNAL = {"LAB", "PY", "MAKECMDGOALS", "MAKEFILE_LIST", "MAKELEVEL"}
VARIABLES = sorted(set(re.findall(r"\$\(([A-Z_]+)\)", MAKEFILE)) - INTERNAL)
RELEASED = json.loads((ROOT / "tests/released/interface.json").read_bytes())["make"]
REFUSED = {
    "demo": {"CLASSES", "VARIANT"},
    "scenario-basic": {"SEEDS"},
    "scenarios": {"CLASSES", "VARIANT", "SEEDS"},
    "clean": {"WORLD", "PROTOCOL", "NODE"},
    "check": {"RUNS"},
    "fuzz": {"SEED"},
    "bench": {"CLASSES", "VARIANT"},
    "explore": {"CLASSES"},
    "variants": {"CLASSES"},
}


def make(words, **environment):
    return subprocess.run(
        ["make", "--dry-run", "--no-print-directory", "--old-file=setup", *shlex.split(words)],
        cwd=ROOT,
        env={"PATH": os.environ["PATH"], **environment},
        capture_output=True,
        text=True,
        check=False,
    )


def warned_about(done):
    """Return the variable of each warning, which must be one short line."""
    lines = done.stderr.splitlines()
    assert all(len(line) <= 80 for line in lines), lines
    return [re.search(r"warning: .* ([A-Z_]+)=", line.partition(";")[0])[1] for line in lines]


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
def test_target_passes_on_warns_about_or_refuses_each_variable(target):
    plain = make(target)
    assert (plain.returncode, plain.stderr) == (0, "")
    flags = flags_of(plain.stdout)
    released = RELEASED.get(f"make {target.replace('basic', 'NAME')}", ())
    for variable in VARIABLES:
        done = make(f"{target} {variable}=77")
        if variable in REFUSED.get(target, ()):
            assert (done.returncode, done.stdout) == (2, "")
            assert f"does not take {variable}." in done.stderr
            continue
        assert done.returncode == 0, done.stderr
        if done.stderr:
            assert warned_about(done) == [variable]
            assert done.stdout == plain.stdout
            assert flag_of(variable) not in flags
            assert variable not in released
        else:
            added = set(done.stdout.split()) - set(plain.stdout.split())
            assert added, variable
            assert not flags or {word for word in added if word.startswith("--")} <= flags


@pytest.mark.parametrize(
    ("words", "arguments", "ignored"),
    [
        ("down PROTOCOL=multi", "down", "PROTOCOL"),
        ("down WORLD=sim", "down", "WORLD"),
        ("down WORLD=local VARIANT=x CLASSES=x.py", "down --world local", "CLASSES VARIANT"),
        ("up WORLD=sim", "up", "WORLD"),
        ("demo WORLD=local", "demo", "WORLD"),
        ("fuzz JOBS=2", "fuzz --jobs 2", ""),
        ("fuzz WORLD=local SEED=3 JOBS=2", "fuzz --world local --seed 3", "JOBS"),
        ("explore NODES=3 DISK_FAULTS=1", "explore --nodes 3 --disk-faults 1", ""),
        ("site RUN=latest", "site --run latest", ""),
        ("site RUN=logs/latest/", "site --run latest", ""),
        ("site RUN=../other/run", "site", "RUN"),
    ],
)
def test_variable_that_the_command_would_reject_is_left_out(words, arguments, ignored):
    done = make(words)
    assert shlex.split(done.stdout.splitlines()[-1])[1:] == arguments.split()
    assert warned_about(done) == ignored.split()


@pytest.mark.parametrize(
    ("target", "variables"),
    [
        ("up", "VARIANT DISK_FAULTS WORLD"),
        ("down", "WORLD PROTOCOL"),
        ("clean", "WORLD PROTOCOL"),
        ("explore", "CLASSES VARIANT NODES DISK_FAULTS JOBS"),
        ("fuzz", "SEED JOBS"),
        ("variants", "VARIANT JOBS"),
        ("scenarios", "VARIANT"),
        ("site", "RUN"),
    ],
)
def test_variable_from_the_environment_is_still_ignored(target, variables):
    done = make(target, **dict.fromkeys(variables.split(), "sim"))
    assert (done.stdout, done.stderr) == (make(target).stdout, "")


def test_one_of_several_goals_may_take_a_variable():
    done = make("up scenario-partition STEP=1 PYTHON=python3 PORT=")
    up, scenario = done.stdout.splitlines()
    assert not done.stderr
    assert "--step" in scenario
    assert "--step" not in up


@pytest.mark.parametrize(
    ("words", "refused"),
    [
        ("fuzz explore CLASSES=mine.py", "CLASSES"),
        ("down clean FORCE=1 WORLD=local", "WORLD"),
        ("fuzz WORLD=sim SEED=3", "SEED"),
        ("explore PROTOCOL=multi NODES=5", "NODES"),
        ("explore EXPLORE_ARGS=--protocol=multi NODES=5", "NODES"),
        ("explore MODEL=messages DISK_FAULTS=1", "DISK_FAULTS"),
    ],
)
def test_no_goal_runs_if_one_would_delete_or_check_something_else(words, refused):
    for level in "01":
        done = make(words, MAKELEVEL=level)
        assert (done.returncode, done.stdout) == (2, "")
        assert f"does not take {refused}." in done.stderr


def test_nested_make_accepts_the_variables_of_its_caller():
    done = make("demo", MAKELEVEL="1", MAKEFLAGS=" -- PYTEST_ARGS=-x")
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize(
    ("words", "ignored"),
    [
        ("fuzz WORLD=local JOBS=2", "JOBS"),
        ("up WORLD=sim", "WORLD"),
        ("site RUN=../other/run", "RUN"),
        ("state RECORDS=n1 INSTANCE=2", "INSTANCE"),
        ("explore NODES=5 PORT=8000", ""),
    ],
)
def test_nested_make_warns_about_a_variable_that_its_target_takes_in_other_cases(words, ignored):
    done = make(words, MAKELEVEL="1")
    assert done.returncode == 0
    assert warned_about(done) == ignored.split()


def test_every_make_command_in_the_docs_and_messages_is_accepted():
    paths = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *ROOT.glob("docs/**/*.md")]
    paths += ROOT.glob("orchestrator/**/*.py")
    text = "\n".join(path.read_text(encoding="utf-8") for path in paths)
    commands = re.findall(r"\bmake ([a-z][\w-]*(?: [A-Z_]+=[^\s`]+)+)", text)
    assert commands
    for command in {re.sub(r"=\S+", "=1", quoted) for quoted in commands}:
        done = make(command)
        assert (done.returncode, done.stderr) == (0, ""), command
