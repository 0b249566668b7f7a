"""Every option that names an output file replaces an earlier output, and no other file."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import click
import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.cli.output_file import SCENARIO, check_output, table_of_grades
from orchestrator.course.assets.stories import story_files
from orchestrator.trial.classes.assignments import WRITE_PAXOS
from orchestrator.utils.errors import LabError
from paxos.grading.exercises.file import assembled
from tests.support.paths import ROOT

GRADE_TABLE = table_of_grades(WRITE_PAXOS.title, WRITE_PAXOS.columns[-1])
RELEASED = ROOT / "tests" / "released"


class Case(NamedTuple):
    """A quick command without the option's value, a text that it writes, and its input files."""

    command: str
    written: str
    inputs: tuple[str, ...] = ()


CASES = {
    "reach --save": Case("reach 1:x none --save", "steps:"),
    "whatif --save": Case(
        "whatif run --at {event} --save", "steps:", ("logs/run/events.jsonl", "logs/run/run.json")
    ),
    "try --junit": Case(
        "try class/ada/my_paxos.py --only exercise.pick_value --junit",
        "<testsuite",
        ("class/ada/my_paxos.py",),
    ),
    "try --csv": Case(
        "try class --allow-unconfined --csv", "passed_count", ("class/ada/my_paxos.py",)
    ),
}
OTHER_PATH_OPTIONS = {
    "--classes": "an input",
    "--skeleton": "a directory, in which only new files are created",
    "site --out": "the directory of a site, which has its own tests",
    "try --feedback": "a directory, which test_feedback.py tests",
}
USERS_FILES = {
    "program.py": b'TEXT = """\nversion: 1\ntitle: <testsuite>\nsteps: []\n"""\n',
    "marks.xlsx": b"PK\x03\x04\xff\x00 ada,9\n",
    "marks.csv": b"student,file,mark\nada,my_paxos.py,9\n",
    "pom.xml": b'<?xml version="1.0"?>\n<project><testsuite/></project>\n',
    "pipeline.yaml": b"version: 1\nsteps:\n- script: make\n",
    "padded.yaml": b"\n" * 5000 + b"notes",
    "class/notes.txt": b"Ada handed in late.\n",
    "class/ada/report.yaml": b"My report\n",
}


@pytest.fixture
def command(tmp_path, monkeypatch):
    """Create the inputs in the working directory, and return a builder of command lines."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    run = story_files("broken--ignore-accepted")
    files = {f"logs/run/{name}": run[name] for name in ("events.jsonl", "run.json")}
    files["class/ada/my_paxos.py"] = assembled({})[0].encode()
    for name, content in (files | USERS_FILES).items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_bytes(content)
    events = [(e["event"], e["node"]) for e in map(json.loads, run["events.jsonl"].splitlines())]
    before_violation = events.index(("accept_sent", "n5")) - 6
    return lambda option, path: [
        *CASES[option].command.format(event=before_violation).split(),
        path,
    ]


def contents():
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


def assert_refused(words):
    before = contents()
    result = CliRunner().invoke(app, words)
    assert isinstance(result.exception, LabError) or result.exit_code == 2, words
    assert "would overwrite" in f"{result.exception} {result.output}"
    assert not result.stdout, "the work has begun"
    assert contents() == before


def options(parent, prefix=""):
    for name in parent.command.list_commands(parent):
        command = parent.command.get_command(parent, name)
        context = command.make_context(name, [], parent=parent, resilient_parsing=True)
        for param in context.command.params:
            if isinstance(param, click.Option) and not param.is_flag:
                yield f"{prefix}{name} {param.opts[0]}", param
        if isinstance(context.command, click.Group):
            yield from options(context, f"{prefix}{name} ")


def may_name_a_file(option):
    types = getattr(option.type, "types", [option.type])
    return any(isinstance(kind, click.Path | click.File) for kind in types) or re.search(
        r"FILE|PATH|DIR|--(out|save|export|report)|-(file|path|dir)\b",
        f"{option.opts} {option.metavar}",
    )


def test_every_option_that_names_a_file_is_tested_here():
    """If this fails for a new output option, call ``check_output`` and add a row to CASES."""
    file_options = {
        name
        for name, option in options(click.Context(app))
        if may_name_a_file(option) and not {name, option.opts[0]} & OTHER_PATH_OPTIONS.keys()
    }
    assert file_options == CASES.keys()


@pytest.mark.parametrize("option", CASES)
def test_file_of_another_kind_is_kept(command, option):
    for name in USERS_FILES:
        assert_refused(command(option, name))


@pytest.mark.parametrize(
    ("option", "name"), [(option, name) for option, case in CASES.items() for name in case.inputs]
)
def test_input_is_kept_under_every_name(command, option, name):
    Path("symlink").symlink_to(name)
    os.link(name, "hard-link")
    for path in (name, str(Path(name).resolve()), f"class/../{name}", "symlink", "hard-link"):
        assert_refused(command(option, path))


@pytest.mark.parametrize("option", [option for option, case in CASES.items() if case.inputs])
def test_empty_input_is_kept(command, option):
    name = CASES[option].inputs[0]
    Path(name).write_bytes(b"")
    os.link(name, "hard-link")
    assert_refused(command(option, "hard-link"))


def test_file_with_the_name_of_the_partial_grades_is_kept(command):
    Path("grades.csv").touch()
    shutil.copy("marks.csv", "grades.partial.csv")
    assert_refused(command("try --csv", "grades.csv"))


@pytest.mark.parametrize("option", CASES)
def test_empty_file_and_earlier_output_are_replaced(command, option):
    path = Path("class/any name.yaml")
    path.touch()
    for _ in range(2):
        CliRunner().invoke(app, command(option, str(path)))
        output = path.read_bytes()
        assert CASES[option].written.encode() in output
        assert b"earlier output" not in output
        path.write_bytes(output + b"# earlier output\n")


def test_outputs_of_all_releases_may_be_replaced():
    scenarios = [*RELEASED.glob("*/scenarios/question.yaml"), *RELEASED.glob("*/*/*-shortest.yaml")]
    tables = [*RELEASED.glob("*/grades/grades.csv")]
    for kind, paths in ((SCENARIO, scenarios), (GRADE_TABLE, tables)):
        assert paths
        for path in paths:
            check_output("--option", path, kind)


def test_grades_that_a_spreadsheet_saved_again_may_be_replaced(tmp_path):
    path = tmp_path / "grades.csv"
    path.write_bytes(b'"file";"passed_count";"together";"reasons"\r\n"\xe9.py";5;"passed";""\r\n')
    check_output("--csv", path, GRADE_TABLE, [path])


def test_streams_are_neither_read_nor_refused(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with (tmp_path / "build.log").open("w") as redirected:
        print("Building", file=redirected, flush=True)
        (tmp_path / "link").symlink_to(descriptor := f"/dev/fd/{redirected.fileno()}")
        for name in (os.devnull, descriptor, tmp_path / "link", tmp_path / "pipe"):
            check_output("--save", Path(name), SCENARIO)


@pytest.mark.parametrize("option", ["whatif --save", "try --junit", "try --csv"])
def test_output_can_go_to_standard_output(command, option):
    words = [sys.executable, "-m", "orchestrator", *command(option, "/dev/stdout")]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert CASES[option].written in done.stdout, done.stderr
