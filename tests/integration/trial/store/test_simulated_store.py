"""`try store.py` with stores as students write them, and what it reports about their failures."""

import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from examples.skeletons.store import store as skeleton
from orchestrator.trial.store import launcher, search
from orchestrator.trial.store.stages import RunSet
from paxos.grading.exercises.grade import Grade
from tests.support.trial.store_project import stage_3
from tests.support.trial.store_project.running import write_program

SKELETON = Path(skeleton.__file__).read_text(encoding="utf-8")
ANSWER = "        self.io.reply(request, self.store.apply(request))\n"
PRIMARY = """\
        self.io.send(self.io.names[0], "forward", request=request)

    def on_forward(self, source, request):
        {first}
        self.io.reply(request, self.store.apply(request))
"""


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))


def primary(first="pass"):
    """Return a store of stage 1, whose primary first runs a statement."""
    return SKELETON.replace(ANSWER, PRIMARY.format(first=first))


def checked(text, part="store.stage1", encoding="utf-8"):
    Path("store.py").write_text(text, encoding=encoding)
    return dict(launcher.play(Path("store.py"), [part]))[part]


def run(*words, **options):
    command = [sys.executable, "-m", "orchestrator", "try", *words]
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


def test_each_stage_gets_a_result_and_one_that_needs_a_failed_stage_fails():
    Path("store.py").write_text(primary(), encoding="utf-8")
    done = run("--json", "store.py")
    parts = json.loads(done.stdout)["parts"]
    assert done.returncode == 1
    assert [(part["name"], part["grade"], part["detail"]) for part in parts[1:]] == [
        ("store.stage2", "failed", "the store stops serving"),
        ("store.stage3", "failed", "needs store.stage2"),
        ("store.stage4", "failed", "needs store.stage2"),
    ]
    assert parts[0]["grade"] == "passed"


def test_one_primary_fails_stage_3_although_it_sends_few_messages():
    assert checked(primary(), "store.stage3").detail == "the store stops serving"


def test_assertion_fails_with_its_whole_message_after_the_prints_that_came_before():
    message = "two commands " * 20 + "end"
    result = checked(primary(f"print('one', file=sys.stderr); assert False, {message!r}"))
    assert result.grade is Grade.FAILED
    assert result.sentence.endswith(message)
    assert result.story[-1].endswith("prints: one")
    assert len(result.story) <= 2


def test_request_to_a_misspelt_method_is_shown():
    result = checked(SKELETON.replace("def on_request", "def on_reqest"))
    assert "a client asks" in result.story[-1]


def test_endless_method_fails_with_its_line():
    text = primary("while True: pass")
    result = checked(text)
    line = text.split("\n").index("        while True: pass") + 1
    assert (result.grade, result.detail) == (Grade.FAILED, "a method does not return")
    assert result.sentence.startswith(f"store.py, line {line}:")


@pytest.mark.parametrize(
    ("statement", "advice"),
    [
        ("open('notes.txt', 'a')", "try --kv"),
        ("import threading; threading.Thread().start()", "try --kv"),
        ("if", "invalid syntax"),
    ],
)
def test_store_that_cannot_be_simulated_gets_an_error_and_exit_code_1(statement, advice):
    Path("store.py").write_text(primary(statement), encoding="utf-8")
    done = run("store.py")
    assert done.returncode == 1
    assert re.search(r"store\.stage1 +error", done.stdout)
    assert advice in done.stdout


def test_unknown_method_of_io_is_left_to_the_lecturer_only_if_the_student_added_it():
    text = primary("self.io.note()")
    assert checked(text).grade is Grade.FAILED
    added = text.replace("    def due_at(", "    def note(self): pass\n\n    def due_at(")
    assert checked(added).grade is Grade.ERROR


def test_nodes_share_no_state_in_a_class_or_a_module():
    Path("shared.py").write_text("VALUES = {}\n", encoding="utf-8")
    for values in ("Store.VALUES", "__import__('shared').VALUES"):
        text = SKELETON.replace("self.values = {}", f"self.values = {values}\n    VALUES = {{}}")
        assert "not linearizable" in checked(text).sentence


def test_modules_may_have_the_names_of_our_packages_and_any_encoding():
    Path("paxos.py").write_text("from node import LIMIT\n", encoding="utf-16")
    Path("node.py").write_text("LIMIT = 3\n", encoding="utf-8")
    text = primary("import paxos; assert paxos.LIMIT == 3")
    assert checked(text, encoding="utf-16").grade is Grade.PASSED


def test_clock_and_randomness_are_the_same_in_every_check():
    sources = (
        "time.time(), random.random(), random.Random().random(), os.urandom(4), list({*'abcd'})"
    )
    text = primary(f"assert False, ({sources})")
    first = checked(text)
    assert first == checked(text)
    assert "try --kv" in first.hint


def test_printed_command_repeats_the_failure():
    write_program(stage_3.Node, Path())
    first = run("--only", "store.stage4", "--seed", "5", "store.py").stdout
    words = shlex.split(re.search(r"  paxos-lab try (.*)", first)[1])
    assert "RESTARTS" in first
    assert run(*words).stdout == first


def test_time_adds_runs_and_removes_none(monkeypatch):
    counts = []
    monkeypatch.setattr(search, "random_run", lambda *_: counts.append(1))
    monkeypatch.setattr(search.time, "process_time", lambda: len(counts))
    for time_s, expected_count in ((0, 900), (10, 900), (1_000, 1_000)):
        counts.clear()
        search.search(None, None, RunSet.NETWORK_FAULTS, 1, time_s)
        assert len(counts) == expected_count


def test_debugger_stops_at_a_line_at_a_breakpoint_and_at_the_exception():
    text = primary("breakpoint(); assert False")
    Path("store.py").write_text(text, encoding="utf-8")
    line = text[: text.index('"forward"')].count("\n") + 1
    typed = f"break store.py:{line}\nc\np 'first', self.io.name\nc\np 'at', source\nc\np 6 * 7\nq\n"
    session = run("--pdb", "store.py", input=typed)
    assert session.returncode == 1
    stops = r"(?s)\('first', 'n\d'\).*\('at', 'n\d'\).*AssertionError.*\b42\b"
    assert re.search(stops, session.stdout)
    after_quit = run("--pdb", "store.py", input="c\nq\ny\np 6 * 7\n").stdout
    assert "(Pdb) 42" not in after_quit
