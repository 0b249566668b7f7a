"""`try FOLDER` grades stores by their stages, and never as exercises."""

import json
import re
import subprocess
import sys
import zipfile
from contextlib import nullcontext
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands import grade_confinement
from orchestrator.cli.commands.trial import try_command
from orchestrator.trial.classes import grading
from orchestrator.trial.classes.assignments import STORE, WRITE_PAXOS
from orchestrator.trial.classes.results import ExerciseResult
from orchestrator.trial.classes.submissions import in_folder
from orchestrator.trial.report import Outcome
from orchestrator.utils.errors import LabError
from paxos.grading.exercises.file import skeleton
from paxos.grading.exercises.grade import Grade
from tests.support.core.submissions import file_with, grade_by_reading, write
from tests.support.paths import ROOT

SKELETON = (ROOT / "examples/skeletons/store/store.py").read_text()
NODE = "class Node:\n    def on_request(self, request):\n        self.io.reply(request)\n"
HELPER = "class Acceptor:\n    def on_prepare(self, ballot):\n        return ballot\n"
ENTRY = "import acceptor\nfrom node import Node\nfrom plumbing import main\nmain(Node)\n"
PLUMBING = "class IO:\n    def run_due(self, node): ...\n"
SPLIT = {"store.py": ENTRY, "node.py": NODE, "acceptor.py": HELPER, "plumbing.py": PLUMBING}


def store(stage_count):
    return f"{SKELETON}\n# passes {stage_count}\n"


def inside(folder, files):
    return {f"{folder}/{name}": text for name, text in files.items()}


@pytest.fixture(autouse=True)
def in_course(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def checked(monkeypatch):
    """Grade without running any code, and list the options with which each store was checked."""
    calls = {}

    def play_store(path, parts, **options):
        calls[path.as_posix()] = options
        stage_count = int(max(re.findall(r"# passes (\d)", path.read_text()), default=0))
        for number, part in enumerate(parts):
            passed = ExerciseResult(Outcome.KEPT, grade=Grade.PASSED)
            failed = ExerciseResult(Outcome.BROKEN, sentence="Lost a write.", grade=Grade.FAILED)
            yield part, passed if number < stage_count else failed

    def play_exercises(path, *_, **__):
        return grade_by_reading(path).items()

    monkeypatch.setattr(grading.store_launcher, "play", play_store)
    monkeypatch.setattr(grading.launcher, "play", play_exercises)
    monkeypatch.setattr(grading, "copied_packages", lambda: nullcontext(""))
    return calls


def run(*words):
    return CliRunner().invoke(try_command, ["--allow-unconfined", *words])


def grades(*words, assignment=STORE):
    rows = json.loads(run("--json", *words).stdout)["files"]
    return {row["student"]: "".join(row[name][0] for name in assignment.parts) for row in rows}


def test_real_check_grades_a_split_store_and_explains_a_failure(tmp_path):
    stage_1 = (ROOT / "tests/support/trial/store_project/stage_1.py").read_text()
    node = stage_1.replace("examples.skeletons.store.store", "store")
    write(
        Path("class"), {"ada/store.py": SKELETON, "ada/node.py": node, "boris/store.py": SKELETON}
    )
    assert grades("class", "--feedback=out") == {"ada": "pfff", "boris": "ffff"}
    feedback = Path("out/boris.md").read_text()
    assert re.search(r"(?m)^ *`paxos-lab try --only store.stage1 --seed \d+ store.py`$", feedback)
    assert str(tmp_path) not in feedback


def test_each_student_gets_one_row_and_only_versions_of_a_store_are_run(checked):
    files = {
        "ada/store.py": store(4),
        "ada/stage2.py": store(2),
        "ada/README.md": f"It's my node:\n{NODE}",
        "older/store.py": store(1),
        "older/final.py": store(3),
        "renamed/store.py": SKELETON,
        "renamed/mine.txt": store(2),
        "untouched/store.py": SKELETON,
        "no main/store.py": SKELETON,
        "no main/node.py": f"{NODE}# passes 1",
        **inside("split", SPLIT),
        "packed/work.zip": b"PK\0",
        "notebook/store.ipynb": json.dumps({"cells": [{"source": store(4)}]}),
        "nothing/notes.txt": "I ran out of time.",
    }
    write(Path("class"), files)
    assert grades("class") == {
        "ada": "pppp",
        "no main": "pfff",
        "notebook": "eeee",
        "nothing": "mmmm",
        "older": "peef",
        "packed": "eeee",
        "renamed": "ppff",
        "split": "ffff",
        "untouched": "ffff",
    }
    assert [path for path in checked if "split" in path] == ["class/split/store.py"]
    assert len(checked) == 8


def test_equal_entry_files_with_other_modules_are_both_graded(checked):
    later = SPLIT | {"node.py": f"{NODE}# Fixed."}
    attempts = inside("1", SPLIT) | inside("2", later) | inside("3", later)
    write(Path("class"), inside("ada", attempts) | {"boris/store.py": store(1)})
    run("class")
    assert sorted(checked)[:-1] == ["class/ada/1/store.py", "class/ada/2/store.py"]


@pytest.mark.usefixtures("checked")
@pytest.mark.parametrize(("stage_count", "exit_code"), [(4, 0), (3, 1)])
def test_exit_code_is_0_only_if_every_store_passes_every_stage(stage_count, exit_code):
    write(Path(), {"ada.py": store(4), "boris.py": store(stage_count)})
    assert run("ada.py", "boris.py").exit_code == exit_code


def test_loose_store_gets_common_modules_but_no_classmates_file(checked):
    files = {
        "ada.py": f"import ballots\n{store(1)}",
        "boris.py": NODE,
        "ballots.py": "FIRST = 0",
        "chen_5101_88001_store.py": store(2),
        "chen_5101_88002_acceptor.py": HELPER,
    }
    write(Path("class"), files)
    assert "ballots.py" not in grades("class")
    assert sorted(checked["class/ada.py"]["access"].names) == ["ada.py", "ballots.py"]


def test_folder_with_the_modules_of_one_store_is_one_submission(checked):
    write(Path("mine"), SPLIT)
    assert grades("mine") == {"store.py": "ffff"}
    assert checked["mine/store.py"]["access"].names is None


@pytest.mark.usefixtures("checked")
def test_folder_with_both_assignments_is_graded_only_after_a_choice():
    files = {
        "ada/my_paxos.py": file_with("pfpmp"),
        "ada/store.py": store(2),
        **inside("boris", SPLIT),
        "chen/my_paxos.py": file_with("pmmmm"),
        "dana.py": store(4),
    }
    write(Path("class"), files)
    refusal = run("class")
    assert (refusal.exit_code, "--only store" in refusal.output) == (2, True)
    stores = {"ada": "ppff", "boris": "ffff", "chen": "mmmm", "dana.py": "pppp"}
    assert grades("class", "--only=store") == stores
    exercises = {"ada": "pfpmp", "boris": "mmmmm", "chen": "pmmmm"}
    assert grades("class", "--only=exercise", assignment=WRITE_PAXOS) == exercises
    assert [len(each.candidates) for each in in_folder(Path("class")).submissions] == [1, 0, 1]


@pytest.mark.usefixtures("checked")
def test_untouched_starter_file_of_the_other_assignment_needs_no_choice():
    write(Path("a"), {"ada/my_paxos.py": skeleton(), "ada/store.py": store(1), "bo/x.txt": ""})
    write(Path("b"), {"ada/my_paxos.py": file_with("pmmmm"), "ada/store.py": SKELETON, "bo/x": ""})
    assert grades("a")["ada"] == "pfff"
    assert grades("b", assignment=WRITE_PAXOS)["ada"] == "pmmmm"
    assert grades("--csv=grades.csv", "b/ada/store.py") == {"b/ada/store.py": "ffff"}


@pytest.mark.usefixtures("checked")
@pytest.mark.parametrize("output", ["--csv=grades.csv", "--feedback=feedback"])
def test_results_replace_only_those_of_the_same_assignment(output):
    files = {"ada/my_paxos.py": file_with("pmmmm"), "ada/store.py": store(4), "bo/a.py": store(4)}
    write(Path("class"), files)
    assert [run("class", "--only=store", output).exit_code for _ in range(2)] == [0, 0]
    assert isinstance(run("class", "--only=exercise", output).exception, LabError)


def test_seed_and_time_reach_the_check_and_the_container(checked, monkeypatch):
    write(Path("class"), {"ada/store.py": store(1)})
    words = ["class", "--seed=0", "--time=9", "--only=store"]
    run(*words)
    options = checked["class/ada/store.py"]
    assert (options["seed"], options["time_s"]) == (0, 9)
    monkeypatch.setattr(grade_confinement, "can_confine", lambda: False)
    monkeypatch.setattr(grade_confinement, "IN_CONTAINER", False)
    assert set(words[1:]) <= set(CliRunner().invoke(try_command, words).output.split())


@pytest.mark.parametrize("option", ["--seed=1", "--only=store.stage1", "--nodes=5", "--pdb"])
def test_option_that_grading_would_ignore_is_refused(option):
    write(Path("class"), {"ada/my_paxos.py": file_with("pmmmm")})
    assert run("class", option).exit_code == 2


@pytest.mark.usefixtures("checked")
def test_sorted_download_keeps_the_modules_of_a_store_together():
    with zipfile.ZipFile("download.zip", "w") as archive:
        archive.writestr("boris_5102_88009_store-1.py", store(2))
        for name, text in SPLIT.items():
            archive.writestr(f"ada_5101_88001_{name}", text)
    script = ROOT / "examples/sort_submissions.py"
    subprocess.run([sys.executable, script, "canvas", "download.zip", "class"], check=True)
    assert grades("class") == {"ada_5101": "ffff", "boris_5102": "ppff"}
