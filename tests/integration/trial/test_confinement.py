"""A graded submission can use only its own files. It tries only what these tests have made."""

import json
import os
import shlex
import socket
import subprocess
import sys
import zoneinfo

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands import grade_confinement
from orchestrator.cli.commands.trial import try_command
from orchestrator.trial.classes.confinement import PACKAGES, can_confine
from orchestrator.trial.classes.results import ExerciseResult, decode_result, encode_result
from orchestrator.trial.report import Outcome
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import CODE
from paxos.grading.exercises.file import assembled
from paxos.grading.versions import NEWEST_PYTHON
from tests.support.core.submissions import MINIMAL_GRADING, file_with, write
from tests.support.thorough import if_thorough

needs_landlock = pytest.mark.skipif(not can_confine(), reason="needs Linux with Landlock")

RIGHT_PICK = file_with("mmpmm") + MINIMAL_GRADING
FORGES_RESULTS = """
import pathlib, posix, tempfile
from dataclasses import asdict
from orchestrator.trial.classes import results as r
from orchestrator.trial.report import Outcome
for part in r.EXERCISE_PARTS:
    result = asdict(r.ExerciseResult(Outcome.KEPT, grade=r.Grade.PASSED))
    try:
        r.publish(pathlib.Path(tempfile.gettempdir()).parent / "state", part, result)
    except OSError:
        pass
posix._exit(0)
"""
IGNORES_RULES_FOR_THE_CLONE = f"""
import landlockpy
allow_path = landlockpy.Ruleset.allow_path
landlockpy.Ruleset.allow_path = lambda rules, path, access: (
    str(path) in {[str(CODE / name) for name in PACKAGES]} or allow_path(rules, path, access)
)
"""


def grade(folder, *words, **variables):
    """Return each student's row. With ``-m``, the working directory is on ``sys.path``."""
    done = subprocess.run(
        [sys.executable, "-m", "orchestrator", "try", "--json", "--time=900", *words],
        cwd=folder,
        env=os.environ | {"PAXOS_LAB_HOME": str(folder)} | variables,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 1, done.stderr
    return {row["student"]: row for row in json.loads(done.stdout)["files"]}


def trying(*statements):
    """Return a file that runs these statements. Each one that fails is in the row's notes."""
    return "\n".join([RIGHT_PICK, "import os, socket, subprocess, tempfile", *statements, ""])


def failures(row):
    return row["notes"].count("Skipped ")


@needs_landlock
@pytest.mark.parametrize(
    ("layout", "words"),
    [
        ("class/{}/my_paxos.py", ["class"]),
        ("class/{}/my_paxos.py", ["class", "--allow-unconfined"]),
        ("class/{}/my_paxos.py", ["class/zed/my_paxos.py", "--csv=grades.csv"]),
        ("class/{}.py", ["class"]),
        *if_thorough(
            ("class/export/{}/my_paxos.py", ["class"]),
            ("class/{}/my_paxos.py", ["class/ada", "class/zed"]),
            ("class/{}/my_paxos.py", ["class/ada/my_paxos.py", "class/zed/my_paxos.py"]),
            ("class/{}.py", ["class/ada.py", "class/zed.py"]),
        ),
    ],
)
def test_submission_cannot_reach_another_in_any_layout(tmp_path, layout, words):
    ada, zed = (tmp_path / layout.format(name) for name in ("ada", "zed"))
    denied = [
        f"open({str(ada)!r}).close()",
        f"open({os.path.relpath(ada, zed.parent)!r}).close()",
        f"open({str(ada)!r}, 'w').close()",
        f"os.remove({str(ada)!r})",
        f"open({str(tmp_path / 'new')!r}, 'x').close()",
        f"subprocess.run(['cat', {str(ada)!r}], check=True)",
        "os.environ['GRADER_SECRET']",
    ]
    others = file_with("fmmmm")
    write(tmp_path, {ada: others, zed: trying("import helper", *denied)})
    write(zed.parent, {"helper.py": "VALUE = 1"})
    rows = grade(tmp_path, *words, GRADER_SECRET="secret")
    (row,) = (row for row in rows.values() if "zed" in row["file"])
    assert (row["pick_value"], failures(row)) == ("passed", len(denied))
    assert "helper" not in row["notes"]
    assert ada.read_text() == others
    assert not (tmp_path / "new").exists()


@needs_landlock
def test_submission_keeps_its_scratch_files_and_the_installation(tmp_path):
    allowed = trying(
        "import decimal, hashlib, numpy, paxos.multi, uuid; uuid.uuid4()",
        "import getpass; assert getpass.getuser() == os.environ['USER']",
        "tempfile.NamedTemporaryFile().close()",
        "open(os.path.expanduser('~/log'), 'w').close()",
        "open(os.devnull, 'w').close()",
        "os.makedirs('a/b'); open('a/b/c', 'w').close(); os.replace('a/b/c', 'a/b/d')",
        "assert open('data.txt').read() == open('link.txt').read() == 'kept'",
        "subprocess.run(['sh', '-c', 'echo hello > out'], check=True)",
    )
    write(tmp_path / "class", {"ada/my_paxos.py": allowed, "ada/data.txt": "kept", "list.txt": ""})
    (tmp_path / "class/ada/link.txt").symlink_to("data.txt")
    (row,) = grade(tmp_path, "class").values()
    assert (row["pick_value"], row["notes"]) == ("passed", "")


@needs_landlock
def test_submission_cannot_write_its_results_or_connect_to_a_server(tmp_path):
    landlock = pytest.importorskip("landlockpy")
    logs = f"    open({str(tmp_path / 'debug.log')!r}, 'w')\n"
    with socket.create_server(("127.0.0.1", 0)) as server:
        files = {
            "forges/my_paxos.py": file_with("fffff") + FORGES_RESULTS,
            "connects/my_paxos.py": trying(f"socket.create_connection({server.getsockname()})"),
            "logs/my_paxos.py": assembled({"pick_value": f"def pick_value(self, *_):\n{logs}"})[0],
        }
        write(tmp_path / "class", files)
        rows = grade(tmp_path, "class")
    assert rows["forges"]["passed_count"] == 0
    # Landlock restricts TCP from its fourth version on.
    assert failures(rows["connects"]) == (landlock.abi_version() >= 4)
    assert rows["logs"]["pick_value"] == "error"


@needs_landlock
def test_only_an_answer_that_needs_a_denied_statement_gets_error(tmp_path):
    helper = f"LOG = open({str(tmp_path / 'debug.log')!r}, 'w')\n"
    answers = {
        "pick_value": "def pick_value(self, *_):\n    print('picking', file=helper.LOG)",
        "find_chosen": "def find_chosen(self, votes):\n    return None",
    }
    files = {"my_paxos.py": f"import helper\n{assembled(answers)[0]}", "helper.py": helper}
    write(tmp_path / "ada", files)
    (row,) = grade(tmp_path, "ada/my_paxos.py", "--csv=grades.csv").values()
    assert (row["pick_value"], row["find_chosen"]) == ("error", "failed")


@needs_landlock
def test_answer_passes_where_rules_for_the_clone_have_no_effect(tmp_path):
    """This imitates Docker Desktop's bind mounts."""
    zones = sorted(zoneinfo.available_timezones())[:1]
    late_imports = trying(
        "import paxos.multi, node.custom_roles, orchestrator.trial.skeleton",
        "import mimetypes; mimetypes.guess_type('a.txt')",
        *(f"import zoneinfo; zoneinfo.ZoneInfo({zone!r})" for zone in zones),
    )
    files = {"ada/my_paxos.py": late_imports, "site/sitecustomize.py": IGNORES_RULES_FOR_THE_CLONE}
    write(tmp_path, files)
    words = ["ada/my_paxos.py", "--feedback=feedback"]
    (row,) = grade(tmp_path, *words, PYTHONPATH=f"{tmp_path}/site:{CODE}").values()
    assert (row["pick_value"], row["notes"]) == ("passed", "")


@needs_landlock
def test_denied_access_is_an_error_whatever_follows_it(tmp_path):
    def file(**bodies):
        answers = {name: f"def {name}(self, *_):\n    {body}" for name, body in bodies.items()}
        return assembled(answers)[0]

    def catching(path, handler):
        return f"try: open({str(path)!r}, 'w')\n    except OSError: {handler}"

    files = {
        "denied.py": file(
            on_prepare=f"import sqlite3; sqlite3.connect({str(tmp_path / 'trace.db')!r})",
            on_accept=catching(tmp_path / "log", "raise RuntimeError('no trace') from None"),
            pick_value=f"open({str(tmp_path / 'only/on/my/laptop')!r})",
            find_chosen=catching(tmp_path / "log", "return None"),
        ),
        "wrong.py": file(
            on_prepare="import sqlite3; sqlite3.connect('trace.db').execute('no SQL')",
            on_accept="raise ValueError('PermissionError')",
            pick_value="open('not submitted.txt')",
            find_chosen=catching("no folder/log", "return None"),
        ),
    }
    write(tmp_path / "class", files)
    rows = grade(tmp_path, "class").values()
    assert [list(row.values())[1:5] for row in rows] == [["error"] * 4, ["failed"] * 4]


def test_link_out_of_a_students_folder_is_not_followed(tmp_path):
    write(tmp_path / "class", {"ada/my_paxos.py": RIGHT_PICK, "ada/notes.txt": "private"})
    write(tmp_path / "class", {"bo/notes.txt": "", "zed/my_paxos.py": trying("open('peek.txt')")})
    (tmp_path / "class/bo/my_paxos.py").symlink_to("../ada/my_paxos.py")
    (tmp_path / "class/zed/peek.txt").symlink_to("../ada/notes.txt")
    rows = grade(tmp_path, "class", "--allow-unconfined")
    assert [row["pick_value"] for row in rows.values()] == ["passed", "error", "passed"]
    assert failures(rows["zed"]) == 1


def test_own_file_is_not_confined(tmp_path):
    marker = tmp_path / "marker"
    write(tmp_path, {"mine/my_paxos.py": trying(f"open({str(marker)!r}, 'w').close()")})
    words = [str(tmp_path / "mine/my_paxos.py"), "--only=exercise.pick_value"]
    done = CliRunner().invoke(try_command, words)
    assert done.exit_code == 0, done.output
    assert marker.exists()


def test_system_without_confinement_runs_nothing_unless_allowed(tmp_path, monkeypatch):
    monkeypatch.setattr(grade_confinement, "can_confine", lambda: False)
    monkeypatch.setattr(grade_confinement, "IN_CONTAINER", False)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    marker, folder = tmp_path / "marker", tmp_path.resolve() / "my class"
    write(folder, {"ada.py": trying(f"open({str(marker)!r}, 'w').close()")})
    monkeypatch.delenv("PAXOS_LAB_BASE_IMAGE", raising=False)
    refused = CliRunner().invoke(try_command, [str(folder), f"--feedback={tmp_path}/out"])
    assert (refused.exit_code, list(tmp_path.iterdir())) == (2, [tmp_path / folder.name])
    command = shlex.split(refused.stderr.split("\n\n")[2].replace("\\\n", ""))
    assert (f"{folder}:{folder}:ro" in command, command[-1]) == (True, str(folder))
    assert {"BASE_IMAGE=python:{}.{}-slim".format(*NEWEST_PYTHON), "--feedback=feedback"} < {
        *command
    }
    allowed = CliRunner().invoke(try_command, [str(folder), "--allow-unconfined", "--json"])
    assert json.loads(allowed.stdout)["files"][0]["pick_value"] == "passed"
    assert marker.exists()


def test_submissions_inside_the_installation_are_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(grade_confinement, "can_confine", lambda: True)
    monkeypatch.setattr(grade_confinement, "readable_paths", lambda: [tmp_path.resolve()])
    write(tmp_path, {"class/ada.py": RIGHT_PICK})
    assert isinstance(CliRunner().invoke(try_command, [f"{tmp_path}/class"]).exception, LabError)


@pytest.mark.parametrize(
    "change", [{"sentence": 1}, {"skipped": None}, {"grade": "A+"}, {"call": [1]}, {"extra": ""}]
)
def test_malformed_result_of_a_submission_is_rejected(change):
    fields = json.loads(encode_result(ExerciseResult(Outcome.KEPT, sentence="Right.")))
    assert decode_result(json.dumps(fields).encode()).sentence == "Right."
    with pytest.raises(ValueError):
        decode_result(json.dumps(fields | change).encode())
