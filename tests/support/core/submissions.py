"""Files named ``my_paxos.py``, as the students of a class hand them in. All are model-written."""

import textwrap

from orchestrator.trial.classes.grading import grade_student
from orchestrator.trial.classes.results import ExerciseResult
from orchestrator.trial.report import Outcome
from paxos.grading.exercises.file import assembled, skeleton
from paxos.grading.exercises.grade import Grade
from paxos.user_classes.source import decoded
from tests.support.core.exercise_answers import OTHER_STYLE, SOLUTIONS
from tests.support.thorough import THOROUGH

_MINIMAL_GRADING = """
import paxos.grading.rule_check.search as _search; _search._MAX_CALLS = 20
import paxos.sandbox.user_code.checks as _grading; _grading._COMMON_SEEDS = (1,)
_grading.TESTS = (_grading.healthy_cluster_decides,)
"""
MINIMAL_GRADING = "" if THOROUGH else _MINIMAL_GRADING
"""The last lines of a file in a test of how files are run and reported. They shorten every check.

A test cannot patch the grading process, but the file runs there. Only crude mistakes still fail.
"""

RIGHT = assembled(SOLUTIONS)[0]
UNSAFE_ACCEPT = """\
def on_accept(self, source, message):
    return self, [Send(source, Accepted(self.instance, message.ballot, message.value))]
"""
CLIENT_VALUE = "def pick_value(self, reports, client_value):\n    return client_value\n"
LAST_VOTE = "def find_chosen(self, votes):\n    return votes[-1].value\n"


def with_answers(**answers):
    return assembled(SOLUTIONS | answers)[0]


def with_text(name, change):
    """Return the right file, with one method's lines replaced by ``change(method)``."""
    inside = textwrap.indent(SOLUTIONS[name].rstrip(), "    ")
    assert inside in RIGHT
    return RIGHT.replace(inside, change(SOLUTIONS[name].rstrip()))


def picking(statement):
    return with_answers(pick_value=f"def pick_value(self, reports, client_value):\n    {statement}")


LACKING = {
    "unindented": with_text("on_accept", lambda method: method),
    "over-indented": with_text("on_accept", lambda method: textwrap.indent(method, " " * 8)),
    "commented out": with_text("on_accept", lambda method: textwrap.indent(method, "    # ")),
    "misspelt": RIGHT.replace("def on_accept(", "def on_acept("),
    "deleted": with_text("on_accept", lambda _: ""),
    "empty": with_answers(on_accept="def on_accept(self, source, message):\n    pass"),
}
"""Files that lack only exercise 2."""
FIRST_ONLY = RIGHT.partition("    def on_accept(")[0]

SAVED = {
    "BOM and CRLF": RIGHT.replace("\n", "\r\n").encode("utf-8-sig"),
    "UTF-16": RIGHT.replace("\n", "\r\n").encode("utf-16"),
    "cp1252 on line 1": f"# José\n{RIGHT}".encode("cp1252"),
    "cp1252 at the end": f"{RIGHT}# José\n".encode("cp1252"),
    "cp1251 in a docstring": f'"""Ответы\n# студента."""\n{RIGHT}'.encode("cp1251"),
    "UTF-16, no BOM, CR": RIGHT.replace("\n", "\r").encode("utf-16-be"),
    "wrong declaration": f"# coding: ascii\n{RIGHT}# José\n".encode(),
    "docstring on line 1": f'"""By a student."""\n{RIGHT}'.encode(),
    "import on line 1": f"import math\n{RIGHT}".encode(),
    "tabs in one answer": with_text(
        "pick_value", lambda method: textwrap.indent(method, "    ").replace("    ", "\t")
    ).encode(),
    "no-break spaces": RIGHT.replace("\n    def", "\n\xa0\xa0\xa0\xa0def").encode(),
}
"""The right answers, in the forms in which people save them."""
LEGACY_NAME = f"{RIGHT}число = 1\n".encode("cp1251")
"""The right answers, and a name that is not valid UTF-8."""

ACCEPT_THROUGH_PREPARE = """\
def on_accept(self, source, message):
    state, effects = self.on_prepare(source, message)
    if state is self:
        return self, effects
    state = replace(state, accepted=Proposal(message.ballot, message.value))
    reply = Accepted(self.instance, message.ballot, message.value)
    return state, [state.persist(), Send(source, reply)]
"""
OWN_TEST_OF_OURS = """
if __name__ == "__main__":
    print(paxos.Acceptor.on_accept(paxos.Acceptor(1), 1, paxos.Accept(1, Ballot(1, 1), "x")))
"""
ONLY_SUPER = "def on_accept(self, *given):\n    return super().on_accept(*given)\n"
COUNTED = """\
def find_chosen(self, votes):
    return self.counted(votes)

def counted(self, votes):
    return None
"""
GROWING_LIST = "def find_chosen(self, votes):\n    for _ in votes: votes += votes\n"


def with_imports(lines):
    return RIGHT.replace("\n\nclass MyAcceptor", f"{lines}\n\n\nclass MyAcceptor")


AWKWARD = {
    "only a TODO": (
        with_text("on_prepare", lambda _: "    def on_prepare(self):\n        # TODO"),
        "fpppp",
        1,
    ),
    "failing assert": (RIGHT + "assert MyAcceptor(1).accepted\n", "ppppp", 1),
    "input": (RIGHT + "input('Press Enter')\n", "ppppp", 1),
    "absent package": (with_imports("import package_on_my_laptop"), "ppppp", 1),
    "pasted imports": (
        with_imports("from .messages import Nack\nfrom os import replace"),
        "ppppp",
        2,
    ),
    "helper counted": (with_answers(find_chosen=COUNTED), "pppfp", 1),
    "leftover class": (RIGHT + "class Old(paxos.Acceptor):\n    def on_accept(self)\n", "ppppp", 1),
    "wraps stdout": (
        with_imports("import io, sys\nsys.stdout = io.TextIOWrapper(sys.stdout.buffer)"),
        "ppppp",
        0,
    ),
    "reuses on_prepare": (with_answers(on_accept=ACCEPT_THROUGH_PREPARE), "ppppp", 0),
    "tests ours": (RIGHT + OWN_TEST_OF_OURS, "ppppp", 0),
    "indented acceptor": (RIGHT.replace("class MyAcceptor", " class MyAcceptor"), "eeppp", 1),
    "indented proposer": (RIGHT.replace("class MyProposer", " class MyProposer"), "ppepe", 1),
    "indented learner": (RIGHT.replace("class MyLearner", "    class MyLearner"), "pppep", 1),
    "only super": (with_answers(on_accept=ONLY_SUPER), "pmppp", 0),
}
"""Honest files, each with the initials of its five grades, and its number of skipped statements."""

MIXED_CLASS = {
    **{f"right {number}": f"{RIGHT}# {number}\n" for number in range(6)},
    "other style": with_answers(**OTHER_STYLE),
    **SAVED,
    **LACKING,
    "first only": FIRST_ONLY,
    "skeleton": skeleton(),
    "three wrong": with_answers(
        on_accept=UNSAFE_ACCEPT, pick_value=CLIENT_VALUE, find_chosen=LAST_VOTE
    ),
    "one wrong": with_answers(pick_value=CLIENT_VALUE),
    "loops": picking("while True: pass"),
    "exits": picking("raise SystemExit"),
    "syntax error": RIGHT + "def (",
    "calls ours": with_text(
        "on_accept", lambda _: "    def on_accept(self, *given): return super().on_accept(*given)"
    ),
}


def write_submissions(folder, submissions):
    """Give each submission a directory, and return the paths of the files."""
    paths = []
    for student, content in submissions.items():
        paths.append(folder / student / "my_paxos.py")
        paths[-1].parent.mkdir(parents=True)
        paths[-1].write_bytes(content if isinstance(content, bytes) else content.encode())
    return paths


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())


def grade_by_reading(path):
    """Stand in for the grader, which takes seconds: a method passes if it is our solution."""
    text, results = decoded(path.read_bytes()), {}
    for name, solution in SOLUTIONS.items():
        is_right = textwrap.indent(solution.strip(), "    ") in text
        is_wrong = textwrap.indent(wrong_answer(name), "    ") in text
        grade = Grade.PASSED if is_right else Grade.FAILED if is_wrong else Grade.MISSING
        results[name] = ExerciseResult(Outcome.KEPT if is_right else Outcome.BROKEN, grade=grade)
    return results


def wrong_answer(name):
    return f"def {name}(self, *given):\n    raise ValueError"


def file_with(initials):
    """Return a file whose five answers are right (p), wrong (f) or untouched (m)."""
    answers = {
        name: SOLUTIONS[name] if initial == "p" else wrong_answer(name)
        for name, initial in zip(SOLUTIONS, initials, strict=True)
        if initial != "m"
    }
    return assembled(answers)[0]


def rows_of(submissions):
    return {s.student: grade_student(s, grade_by_reading) for s in submissions}


def initials_of(row):
    return "".join(result.grade[0] for result in row.results.values())
