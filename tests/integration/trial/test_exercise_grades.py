"""``paxos-lab try`` on the exercises of "Write Paxos": one file, and a class of them."""

import csv
import json
import os
import pty
import signal
import subprocess
import sys
from contextlib import suppress
from xml.etree import ElementTree as ET

import pytest

from orchestrator.cli.commands import grade as grade_module
from orchestrator.trial.classes import grading
from paxos.grading.exercises.file import assembled
from paxos.grading.exercises.texts import EXERCISES
from paxos.sandbox import api
from tests.support.core import submissions
from tests.support.core.exercise_answers import HARMLESS, OTHER_STYLE, STALLING
from tests.support.core.submissions import (
    LACKING,
    LEGACY_NAME,
    MINIMAL_GRADING,
    SAVED,
    with_answers,
    write_submissions,
)
from tests.support.paths import ROOT
from tests.support.thorough import if_thorough

NAMES = [exercise.name for exercise in EXERCISES]
FIRST_ONLY = submissions.FIRST_ONLY
EARLIER_GRADES = "file,passed_count,together,reasons\nearlier.py,5,passed,\n"
NO_ANSWERS = FIRST_ONLY.partition("    def on_prepare(")[0]


@pytest.fixture
def lab(tmp_path):
    def run(*words):
        return subprocess.run(
            [sys.executable, "-m", "orchestrator", "try", "--allow-unconfined", *words],
            cwd=tmp_path,
            env={**os.environ, "PAXOS_LAB_HOME": str(tmp_path), "COLUMNS": "80"},
            capture_output=True,
            text=True,
            check=False,
        )

    return run


def test_each_exercise_gets_its_own_result_in_json_and_junit(lab, tmp_path):
    text = with_answers(
        on_accept=submissions.UNSAFE_ACCEPT,
        pick_value=submissions.CLIENT_VALUE,
        on_promise=EXERCISES[4].starter,
    )
    (tmp_path / "my_paxos.py").write_text(text + MINIMAL_GRADING)
    done = lab("my_paxos.py", "--json", "--junit=grade.xml")
    report = json.loads(done.stdout)
    grades = [exercise["grade"] for exercise in report["exercises"]]
    assert (done.returncode, grades) == (1, ["passed", "failed", "failed", "passed", "missing"])
    assert [e["call"]["method"] for e in report["exercises"] if e["call"]] == NAMES[1:3]
    assert [part["outcome"] for part in report["parts"]] == ["broken", *["not judged"] * 3]
    assert sorted(method.partition(".")[2] for method in report["methods"]) == sorted(NAMES[:4])
    suite = ET.parse(tmp_path / "grade.xml")  # noqa: S314
    cases = {case.get("name"): [why.get("type") for why in case] for case in suite.iter("testcase")}
    in_junit = [cases[f"exercise.{name}"] for name in NAMES]
    assert in_junit == [[], ["failed"], ["failed"], [], ["missing"]]
    assert suite.find(".//property[@name='methods']").get("value") == " ".join(report["methods"])


def test_released_part_does_not_pass_with_our_code_for_an_exercise(lab, tmp_path):
    (tmp_path / "my_paxos.py").write_text(FIRST_ONLY + MINIMAL_GRADING)
    report = json.loads(lab("my_paxos.py", "--only=class.rules", "--json").stdout)
    assert (report["exit_code"], report["exercises"]) == (2, [])
    assert report["methods"] == ["MyAcceptor.on_prepare"]


def test_file_with_one_role_passes_unless_the_exercises_are_required(lab):
    example = ROOT / "examples/acceptor_class.py"
    report = json.loads(lab(example, "--only=class.rules", "--json").stdout)
    assert report["exit_code"] == 0
    assert report["methods"] == ["PaperAcceptor.on_prepare", "PaperAcceptor.on_accept"]
    required = lab(example, "--only=exercise.on_accept", "--require=exercise.pick_value", "--json")
    assert [exercise["grade"] for exercise in json.loads(required.stdout)["exercises"]] == [
        "passed",
        "missing",
    ]


def only_accept(statement):
    """Return a file whose first exercise has this body, and whose second one is right."""
    answer = f"def on_prepare(self, source, message):\n    {statement}"
    return with_answers(on_prepare=answer).partition("class MyProposer")[0] + MINIMAL_GRADING


def test_imported_module_is_decoded_as_the_submitted_file_is(lab, tmp_path):
    right = "def same(value):\n    return value\n"
    expected = {
        "utf16": (right.encode("utf-16"), "passed"),
        "comment": (f"# José\n{right}".encode("cp1252"), "passed"),
        "declared": (f"# -*- coding: sjis -*-\n# 解答です\n{right}".encode("sjis"), "passed"),
        "name": (f"{right}число = 1".encode("cp1251"), "error"),
        "wrong": (b"same = None", "failed"),
    }
    answer = submissions.RIGHT.replace(
        "    def on_accept(self, source, message):\n",
        "    def on_accept(self, source, message):\n        source = helper.same(source)\n",
    ).partition("class MyProposer")[0]
    for name, (helper, _) in expected.items():
        files = {"my_paxos.py": f"import helper\n{answer}{MINIMAL_GRADING}", "helper.py": helper}
        submissions.write(tmp_path / "class" / name, files | {"unused.py": b"\xe9 = 1"})
    lab("class", "--csv=grades.csv", "--time=900")
    with (tmp_path / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        grades = {row["student"]: row["on_accept"] for row in csv.DictReader(file)}
    assert grades == {name: grade for name, (_, grade) in expected.items()}


def test_every_file_of_a_class_gets_its_row(lab, tmp_path):
    p, f, m, e = "passed", "failed", "missing", "error"
    right = SAVED["UTF-16"].decode("utf-16") + MINIMAL_GRADING
    first = FIRST_ONLY + "class MyLearner(paxos.Learner): pass"
    misspelt = LACKING["misspelt"].partition("class MyProposer")[0]
    expected = {
        "right": (right.encode("utf-16"), [p] * 5),
        "first": (first + MINIMAL_GRADING, [p, m, m, m, m]),
        "misspelt": (misspelt + MINIMAL_GRADING, [p, m, m, m, m]),
        "ours": (only_accept("return super().on_prepare(source, message)"), [m, p, m, m, m]),
        "loops": (only_accept("while True: pass"), [f, p, m, m, m]),
        "killed": (only_accept("import os; os.kill(os.getpid(), 9)"), [f, p, m, m, m]),
        "exits at once": ("raise SystemExit", [e] * 5),
        "killed at once": ("import os; os.kill(os.getpid(), 9)", [e] * 5),
        "=1+1 José": ("def (", [e] * 5),
        "Windows-1251": (LEGACY_NAME, [e] * 5),
        "blank": ("", [m] * 5),
        "no answers": (NO_ANSWERS, [m] * 5),
    }
    write_submissions(tmp_path, {name: content for name, (content, _) in expected.items()})
    files = [f"{name}/my_paxos.py" for name in (*expected, "absent")]
    done = lab(*files, "--csv=grades.csv", "--time=900")
    with (tmp_path / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        rows = list(csv.DictReader(file))
    assert done.returncode == 1
    assert [row["file"] for row in rows] == [f"'{n}" if "=" in n else n for n in files]
    wanted = [*(grades for _, grades in expected.values()), [e] * 5]
    assert [[row[name] for name in NAMES] for row in rows] == wanted
    assert [int(row["passed_count"]) for row in rows] == [results.count(p) for results in wanted]
    assert [row["together"] for row in rows] == [p, *["not checked"] * len(expected)]
    assert [bool(row["reasons"]) for row in rows] == [False, *[True] * len(expected)]
    table = [row for row in done.stdout.splitlines()[1:] if not row.startswith(" ")]
    for (name, (_, grades)), row in zip(expected.items(), table, strict=False):
        assert row.removeprefix(name).lower().split()[:5] == grades
    assert not (tmp_path / "logs").exists()


def test_answers_that_pass_alone_can_fail_together(lab, tmp_path):
    """Each of two answers rejects every request once the other one has run."""
    answers = {
        name: submissions.SOLUTIONS[name].replace(
            "    if message.ballot <",
            f"    CALLED.add({name!r})\n    if len(CALLED) > 1 or message.ballot <",
        )
        for name in NAMES[:2]
    }
    text = with_answers(**answers) + "CALLED = set()\n" + MINIMAL_GRADING
    (path,) = write_submissions(tmp_path, {"both": text})
    done = lab(path, "--csv=grades.csv", "--json", "--time=900")
    (row,) = json.loads(done.stdout)["files"]
    assert (done.returncode, row["passed_count"], row["together"]) == (1, 5, "failed")


def test_progress_bar_reaches_a_terminal_unescaped(tmp_path):
    paths = write_submissions(tmp_path, {"a": "", "b": ""})
    terminal, inlet = pty.openpty()
    command = [sys.executable, "-m", "orchestrator", "try", "--allow-unconfined", *paths]
    environment = os.environ | {"PAXOS_LAB_HOME": str(tmp_path), "TERM": "xterm"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=inlet):
        os.close(inlet)
        shown = b""
        with suppress(OSError):  # Linux reports the end of the output as an error.
            while data := os.read(terminal, 4096):
                shown += data
    os.close(terminal)
    assert b"2/2" in shown
    assert b"\x1b[" in shown
    assert len(list(tmp_path.glob("logs/*-grades.csv"))) == 1


def test_forgotten_name_of_the_csv_file_overwrites_no_submission(lab, tmp_path):
    paths = write_submissions(tmp_path, {"a": FIRST_ONLY, "b": FIRST_ONLY})
    assert lab("--csv", *paths).returncode == 2
    assert paths[0].read_text() == FIRST_ONLY


def with_right_pick(**answers):
    """Return a file in which the other exercises are empty, so that it is graded quickly."""
    return (
        assembled({"pick_value": submissions.SOLUTIONS["pick_value"], **answers})[0]
        + MINIMAL_GRADING
    )


def test_limits_and_working_directories_keep_answers_and_students_apart(lab, tmp_path):
    blocks = "def on_prepare(self, *_):\n    import threading; threading.Event().wait()"
    writes = with_right_pick() + "open('state', 'x').close(); open(__file__ + '.log', 'x').close()"
    files = {
        "a": writes,
        "b": writes + "; open(__file__).close()",
        "memory": with_right_pick(find_chosen=submissions.GROWING_LIST),
        "own tests": with_right_pick(on_prepare=blocks)
        + "MyAcceptor(1).on_prepare()\nimport unittest\nunittest.main()\n",
    }
    paths = write_submissions(tmp_path / "class", files)
    rows = json.loads(lab("class", "--csv=grades.csv", "--json", "--time=15").stdout)["files"]
    assert {row["student"]: row["pick_value"] for row in rows} == dict.fromkeys(files, "passed")
    assert [row["notes"].count(", line ") for row in rows] == [0, 0, 0, 2]
    assert (rows[2]["find_chosen"], rows[3]["on_prepare"]) == ("failed", "timed out")
    assert "MemoryError" in rows[2]["reasons"]
    assert "find_chosen([Vote(" in rows[2]["reasons"]
    assert {path for path in tmp_path.rglob("*") if path.is_file()} == {
        *paths,
        tmp_path / "grades.csv",
    }


def test_time_in_which_the_process_is_stopped_does_not_count(lab, tmp_path):
    """The file suspends its own process for longer than both limits."""
    suspend = (
        "import os\nos.system('kill -STOP $PPID; timeout 4 tail -f /dev/null; kill -CONT $PPID')"
    )
    (tmp_path / "my_paxos.py").write_text(assembled({})[0] + suspend)
    done = lab("my_paxos.py", "--only=exercise.pick_value", "--json", "--time=3")
    (result,) = json.loads(done.stdout)["exercises"]
    assert (result["grade"], result["skipped"]) == ("missing", [])


def test_loop_in_a_built_in_function_ends_at_the_limit_on_cpu_time(lab, tmp_path):
    (tmp_path / "my_paxos.py").write_text(text := submissions.picking("sum(iter(int, 1))"))
    done = lab("my_paxos.py", "--only=exercise.pick_value", "--json", "--time=2")
    (result,) = json.loads(done.stdout)["exercises"]
    line = len(text.partition("sum(iter")[0].splitlines())
    assert result["grade"] == "timed out"
    assert f"line {line}:" in result["sentence"]


def test_reason_has_the_input_and_the_result_of_the_failing_call(lab, tmp_path):
    (path,) = write_submissions(
        tmp_path, {"a": with_right_pick(pick_value=submissions.CLIENT_VALUE)}
    )
    (alone,) = json.loads(lab(path, "--only=exercise.pick_value", "--json").stdout)["exercises"]
    (row,) = json.loads(lab(path, "--csv=grades.csv", "--json").stdout)["files"]
    call = alone["call"]
    for line in (*call["input"], *call["returned"], call["required"]):
        assert line in row["reasons"]


@pytest.mark.parametrize("has_earlier_file", [False, True])
def test_interrupt_keeps_the_finished_rows_and_the_earlier_file(
    tmp_path, monkeypatch, has_earlier_file
):
    def interrupted(found, time_s, on_graded, **options):
        grading.grade_each(found[:1], time_s, on_graded, **options)
        signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr(grade_module, "grade_each", interrupted)
    write_submissions(tmp_path, dict.fromkeys("ab", assembled({})[0]))
    written = path = tmp_path / "grades.csv"
    if has_earlier_file:
        path.write_text(EARLIER_GRADES)
        written = tmp_path / "grades.partial.csv"
    with pytest.raises(KeyboardInterrupt):
        grade_module.grade([str(tmp_path)], None, path, as_json=False, allow_unconfined=True)
    assert [row["student"] for row in csv.DictReader(written.read_text().splitlines())] == ["a"]
    assert (path.read_text() == EARLIER_GRADES) == has_earlier_file


@pytest.mark.parametrize("target", ["absent/*/my_paxos.py", "class.zip", "empty", "."])
def test_run_that_grades_nothing_keeps_the_earlier_file(lab, tmp_path, target):
    (tmp_path / "empty").mkdir()
    (tmp_path / "class.zip").touch()
    (tmp_path / "grades.csv").write_text(EARLIER_GRADES)
    assert lab(target, "--csv=grades.csv").returncode == (1 if target == "." else 2)
    assert (tmp_path / "grades.csv").read_text() == EARLIER_GRADES


def ask(do, **request):
    return json.loads(api.answer(json.dumps({"do": do, **request}), {})[0]).get("result", {})


def test_grading_skips_a_failing_statement_that_the_web_ui_refuses(lab, tmp_path):
    source = submissions.SOLUTIONS["on_accept"] + submissions.OWN_TEST_OF_OURS + "1 / 0"
    assert not ask("exercise", exercise="on_accept", source=source, solutions={})
    file = ask("answers_file", sources={"on_accept": source})["file"]
    (path,) = write_submissions(tmp_path, {"a": file})
    (row,) = json.loads(lab(path, "--csv=grades.csv", "--json").stdout)["files"]
    assert [name for name in NAMES if row[name] == "passed"] == ["on_accept"]


@pytest.mark.parametrize(
    "sources",
    [
        {
            "on_prepare": submissions.SOLUTIONS["on_prepare"],
            "on_accept": submissions.ACCEPT_THROUGH_PREPARE,
        },
        {"on_accept": submissions.SOLUTIONS["on_accept"] + submissions.OWN_TEST_OF_OURS},
        {"on_accept": submissions.ONLY_SUPER, "find_chosen": submissions.COUNTED},
        {"pick_value": submissions.SOLUTIONS["pick_value"], "on_promise": "def on_promise(self:"},
        *if_thorough(
            OTHER_STYLE,
            *({name: source} for name, source, *_ in [*HARMLESS.values(), *STALLING.values()][::3]),
        ),
    ],
)
def test_downloaded_file_gets_the_results_that_the_web_ui_showed(lab, tmp_path, sources):
    passed = {}
    for name in filter(sources.get, NAMES):
        if ask("exercise", exercise=name, source=sources[name], solutions=passed).get("passed"):
            passed[name] = sources[name]
    (path,) = write_submissions(tmp_path, {"a": ask("answers_file", sources=sources)["file"]})
    (row,) = json.loads(lab(path, "--csv=grades.csv", "--json").stdout)["files"]
    assert [name for name in NAMES if row[name] == "passed"] == list(passed)
