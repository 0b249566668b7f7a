"""Ordinary Python beside an answer: helpers, names that clash, endless loops and output."""

import json
import sys

import pytest

from node import custom_roles
from node.runtime.bad_class import BadClass
from paxos import Accept, Ballot, Prepare, Proposal
from paxos.grading.exercises.clashes import clash_problem
from paxos.sandbox import SandboxError, api
from paxos.sandbox.user_code.answers import file_text, guarded_roles
from paxos.sandbox.user_code.handler import describe_error, repaired_implementation
from paxos.user_classes import loops
from paxos.variants import VARIANTS
from tests.support.core.exercise_answers import SOLUTIONS, edited
from tests.support.paths import RELEASED

LOW, HIGH = Ballot(1, 1), Ballot(2, 1)
REPORTS = [Proposal(HIGH, "new"), Proposal(LOW, "old")]
HEAD = "def pick_value(self, reports, client_value):\n"
BEST = "max(reports, key=lambda one: one.ballot)"
HELPERS = [
    ("from operator import attrgetter", "max(reports, key=attrgetter('ballot'))"),
    ("from __future__ import annotations\nfrom dataclasses import replace", BEST),
    ("from paxos.protocol import Promise\nfrom typing import *", BEST),
    ("try:\n    import no_such_module\nexcept ImportError:\n    A = 0; B = A", "reports[B]"),
    ("def ballot(one):\n    return one.ballot", "max(reports, key=ballot)"),
    (f"def highest(reports):\n    return {BEST}", "highest(reports)"),
    (f"def best(self, reports):\n    return {BEST}", "self.best(reports)"),
    (f"def best(self, reports):\n    return {BEST}", "best(self, reports)"),
    (f"def best(state, reports):\n    return {BEST}", "self.best(reports)"),
    (f"@staticmethod\ndef best(reports):\n    return {BEST}", "self.best(reports)"),
    ("from dataclasses import dataclass\n@dataclass\nclass Box:\n    value: str", "Box('new')"),
]


@pytest.fixture
def load(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)

    def load(text):
        (tmp_path / "my_paxos.py").write_text(text, encoding="utf-8")
        return custom_roles.load(tmp_path / "my_paxos.py", check_source=clash_problem)

    return load


@pytest.fixture
def short_loops(monkeypatch):
    monkeypatch.setattr(loops, "ITERATION_LIMIT_COUNT", 2_000)


def pick(proposer):
    return proposer(None).pick_value(list(REPORTS), "own")


def picked(source, **others):
    with guarded_roles({"pick_value": source, **others}) as roles:
        return pick(roles.proposer)


def repaired(source):
    """Return a proposer whose ``pick_value`` was written in "Fix the bug"."""
    source += "\ndef highest_report(self):\n    return None\n"
    return repaired_implementation(VARIANTS["lowest-report"], source).roles.proposer


def together(sources):
    return json.loads(api.answer(json.dumps({"do": "answers", "sources": sources}), {})[0])


@pytest.mark.parametrize(("helper", "use"), HELPERS)
def test_a_helper_works_in_the_editor_in_the_file_and_in_a_repair(helper, use, load):
    source = f"{helper}\n\n{HEAD}    return {use}.value\n"
    assert picked(source) == "new"
    assert pick(load(file_text({"pick_value": source}))["proposer"]) == "new"
    assert pick(repaired(source)) == "new"


@pytest.mark.parametrize(("old", "new"), [("\n", "\r"), ("    ", "\xa0" * 4), ("def", "\ufeffdef")])
def test_pasted_code_works(old, new):
    assert picked(SOLUTIONS["pick_value"].replace(old, new)) == "new"


def test_an_error_has_the_line_in_the_editor_and_the_output_of_its_call():
    source = f"print('loading')\n{HEAD}    print('a', 1)\n    f()\n\ndef f():\n    1 / 0\n"
    with pytest.raises(
        SandboxError, match=r"^in exercise 3 .pick_value., line 7: ZeroDivisionError.*\n\na 1$"
    ):
        picked(source)


@pytest.mark.parametrize(
    ("name", "definition"),
    [
        ("highest", "def highest(self, seen): pass\ndef other(self): self.highest([])"),
        ("begin", "def begin(self, seen): pass"),
        ("begin", "def begin(self): pass\ndef other(self): self.begin()"),
        ("pending", "def pending(self): pass"),
        ("highest_report", "def highest_report(self, reports): pass"),
        ("Vote", "class Vote: pass"),
        ("replace", "from os import replace"),
        ("sorted", "sorted = []"),
    ],
)
def test_a_name_of_ours_is_refused_in_the_editor_and_in_the_file(name, definition, load):
    source = f"# Mine.\n{definition}\n{SOLUTIONS['pick_value']}"
    with pytest.raises(
        SandboxError, match=f"^in exercise 3 .pick_value., line 2: the name '{name}'"
    ):
        picked(source)
    text = file_text({"pick_value": source})
    line = text.partition("# Mine.")[0].count("\n") + 2
    with pytest.raises(BadClass, match=f"line {line}: the name '{name}'"):
        load(text)


@pytest.mark.parametrize("name", ["highest", "begin"])
def test_a_name_of_ours_is_refused_in_a_repair(name):
    with pytest.raises(SandboxError, match=f"^line 1: the name '{name}'"):
        repaired(f"def {name}(self, seen): pass")


def test_a_class_variable_that_hides_a_field_is_refused(load):
    with pytest.raises(BadClass, match="the name 'highest'"):
        load(file_text({}).replace(HEAD, f"highest = None\n    {HEAD}"))


def test_an_override_on_purpose_loads(load):
    source = f"def begin(self):\n    return super().begin()\n{SOLUTIONS['pick_value']}"
    assert "begin" in vars(load(file_text({"pick_value": source}))["proposer"])


@pytest.mark.parametrize(
    "definition",
    [
        "def highest(self, seen): pass",
        "def highest_report(self): return paxos.Proposer.highest_report(self)",
    ],
)
def test_a_harmless_name_of_ours_still_loads(definition, load):
    source = f"{SOLUTIONS['pick_value']}{definition}"
    assert picked(source) == "new"
    assert load(file_text({"pick_value": source}))["proposer"](None).highest == Ballot.ZERO


def test_a_later_answer_may_replace_an_earlier_one_but_not_erase_it():
    later = SOLUTIONS["on_promise"] + HEAD
    assert picked(SOLUTIONS["pick_value"], on_promise=f"{later}    return 'later'") == "later"
    with pytest.raises(SandboxError, match="would replace your answer"):
        picked(SOLUTIONS["pick_value"], on_promise=f"{later}    ...")


def test_two_answers_share_a_module_level_name_only_if_they_agree():
    first = f"LIMIT = 1\n{SOLUTIONS['on_prepare']}"
    assert picked(f"LIMIT = 1\n{SOLUTIONS['pick_value']}", on_prepare=first) == "new"
    with pytest.raises(SandboxError, match="'LIMIT' is already used by exercise 1"):
        picked(f"LIMIT = 2\n{SOLUTIONS['pick_value']}", on_prepare=first)
    with pytest.raises(SandboxError, match="'len' is already used by exercise 4"):
        picked(f"len = 2\n{SOLUTIONS['pick_value']}", find_chosen=SOLUTIONS["find_chosen"])


def test_two_answers_each_keep_their_helper_method(load):
    sources = {
        name: f"def {name}(self): return 'é', self.e()\ndef e(self): return {number}"
        for number, name in enumerate(["on_prepare", "on_accept"])
    }
    acceptor = load(file_text(sources))["acceptor"](1)
    assert (acceptor.on_prepare(), acceptor.on_accept()) == (("é", 0), ("é", 1))


def test_our_code_for_an_empty_exercise_does_not_call_a_students_helper():
    source = f"def _nack(self): pass\n{SOLUTIONS['on_prepare']}"
    with guarded_roles({"on_prepare": source}) as roles:
        state, _ = roles.acceptor(1).on_prepare(1, Prepare(1, HIGH))
        after, [nack] = state.on_accept(1, Accept(1, LOW, "old"))
    assert (after, nack.message.promised) == (state, HIGH)


@pytest.mark.usefixtures("short_loops")
@pytest.mark.parametrize(
    ("body", "line"),
    [
        ("while True: print('again')", 2),
        ("for one in reports: reports.append(one)", 2),
        ("[one for one in iter(int, 1)]", 2),
        ("while True:\n  for _ in range(50): pass", 2),
        ("for _ in reports:\n  while True: pass", 3),
        ("while True:\n  try:\n    while True: pass\n  except: pass", 4),
        ("try:\n  while True: pass\nexcept: return 'new'", 3),
    ],
)
def test_an_endless_loop_ends_with_its_line(body, line, load):
    source = HEAD + "".join(f"    {row}\n" for row in body.splitlines())
    with pytest.raises(
        SandboxError, match=f"^in exercise 3 .pick_value., line {line}: this loop does not end"
    ) as error:
        picked(source)
    assert len(str(error.value)) < 2_500
    with pytest.raises(loops.EndlessLoop) as error:
        pick(repaired(source))
    assert describe_error(error.value).startswith(f"line {line} ")
    with pytest.raises(loops.EndlessLoop):
        pick(load(file_text({"pick_value": source}))["proposer"])


def test_a_slow_loop_ends_at_the_time_limit(monkeypatch):
    monkeypatch.setattr(loops, "CPU_LIMIT_S", 0)
    with pytest.raises(SandboxError, match=r"^in exercise 3 .pick_value., line 2: this loop"):
        picked(f"{HEAD}    for _ in range(1_000): pass")


@pytest.mark.usefixtures("short_loops")
def test_each_call_has_its_own_limit():
    with guarded_roles({"pick_value": f"{HEAD}    return sum(1 for _ in range(1_500))"}) as roles:
        assert [pick(roles.proposer) for _ in range(5)] == [1_500] * 5


def test_released_answers_pass_together_and_fail_without_their_shared_helper():
    saved = json.loads((RELEASED / "0.7.0/exercises/local-storage.json").read_bytes())
    sources = {name: saved[f"code-of-passed-{name}"] for name in SOLUTIONS}
    result = together(sources)["result"]
    assert (result["passed"], result["exercise"], result["call"]) == (True, None, None)
    assert "    def refuse(self" in result["file"]
    error = together(sources | {"on_prepare": SOLUTIONS["on_prepare"]})["error"]
    assert error.startswith("In exercise 2 (on_accept), line ")


@pytest.mark.parametrize(
    "change", [("pick_value", "max(", "min("), ("find_chosen", "self.config.quorum", "1")]
)
def test_the_check_of_all_answers_names_the_wrong_one(change):
    result = together(SOLUTIONS | dict([edited(*change)]))["result"]
    assert not result["passed"]
    assert result["exercise"] == result["call"]["method"] == change[0]
