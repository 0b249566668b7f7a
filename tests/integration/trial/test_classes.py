"""``paxos-lab try FILE.py`` passes correct classes, fails wrong ones and locates errors."""

import json
import os
import re
import subprocess
import sys
import textwrap
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from node import custom_roles
from node.runtime.bad_class import BadClass
from orchestrator.trial.classes.checks import _ON_PROCESSES, ClassChecks
from orchestrator.trial.classes.purity import Guard
from orchestrator.trial.classes.shared_checks import check_rules
from paxos import explorer
from paxos.checker import check_path
from paxos.grading.exercises.file import assembled
from paxos.grading.exercises.texts import EXERCISES
from paxos.protocol import ROLES, Roles
from paxos.scenario import parse
from paxos.simulator.implementation import Implementation
from paxos.simulator.player import play
from paxos.variants import VARIANTS
from tests.support.core.exercise_answers import SOLUTIONS, UNSAFE
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH
from tests.support.trial.bounds import FEW_SEEDS, QUICK_GRADING, bound
from tests.support.trial.programs import HERE

EXAMPLE = ROOT / "examples" / "acceptor_class.py"
HEAD = """\
import itertools, os, random, sys, threading
from dataclasses import dataclass, field, replace
from paxos.protocol import *
KEPT = dict()
"""


def preparing(line):
    """Return the source of an acceptor whose handler starts at line 6, with ``line`` as line 7."""
    return f"""{HEAD}class Mine(Acceptor):
    def on_prepare(self, source, message):
        {line}
        return super().on_prepare(source, message)
"""


@pytest.fixture(autouse=True)
def apart(tmp_path, monkeypatch):
    """Send runs to the test's directory, and undo the side effects of loading a file."""
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)


@pytest.fixture
def checks_of(tmp_path):
    """Return a function that loads source code and builds its parts in this process."""

    def of(source):
        (tmp_path / "mine.py").write_text(source)
        guard = Guard(tmp_path / "mine.py")
        return ClassChecks(guard, guard.load(), tmp_path)

    return of


@pytest.fixture
def lab(tmp_path):
    """Return a function that runs the CLI and verifies that it leaves no files behind."""

    def run(*words):
        (temporary := tmp_path / "tmp").mkdir(exist_ok=True)
        done = subprocess.run(
            [sys.executable, "-P", "-m", "orchestrator", *words],
            cwd=tmp_path,
            env={**os.environ, "TMPDIR": str(temporary)},
            capture_output=True,
            text=True,
            check=False,
        )
        assert not [*temporary.iterdir(), *tmp_path.glob("__pycache__"), *tmp_path.glob("state")]
        return done

    return run


@pytest.fixture
def tried(tmp_path, lab):
    """Return a function that tests source code and returns the JSON report."""

    def run(source, *words, time_s=900):
        (tmp_path / "mine.py").write_text(source)
        return json.loads(lab("try", "mine.py", "--json", f"--time={time_s}", *words).stdout)

    return run


def test_model_checker_treats_acceptance_as_promise_by_default():
    """The model checker applies the paper's weaker rule only on request."""
    under_test = explorer.ProtocolUnderTest(Roles(**custom_roles.load(EXAMPLE)))
    model = explorer.Model(3, 1, 1, 2, whole_steps=True)
    assert explorer.explore(model, under_test, limit=20_000).first_broken == "R1"
    lenient = replace(under_test, only_promises_bind=True)
    assert explorer.explore(model, lenient, limit=20_000).first_broken is None


def test_unreported_higher_proposal_on_disk_covers_a_lower_acceptance():
    """n3 syncs 2, dies before its reply, and then accepts 1: it goes on holding 2."""

    def deliver(kind, source, to):
        owner = source if kind in ("prepare", "accept") else to
        more = {"prepare": {}, "promise": {"accepted": "none"}}.get(kind, {"value": owner})
        return {"deliver": {"kind": kind, "from": source, "to": to, "ballot": f"1.{owner}", **more}}

    steps = []
    for node in ("n1", "n2"):
        steps.append({"propose": {"name": f"at-{node}", "at": node, "value": node}})
        for voter in ("n1", "n2"):
            steps += [deliver("prepare", node, voter), deliver("promise", voter, node)]
    steps += [
        {"failpoint": {"node": "n3", "point": "after_sync", "kind": "accept"}},
        deliver("accept", "n2", "n3"),
        {"exits": "n3"},
        {"start": "n3"},
        deliver("accept", "n1", "n3"),
        deliver("accepted", "n3", "n1"),
    ]
    data = _ON_PROCESSES | {"manual": True, "steps": steps, "expectations": []}
    scenario = replace(parse("late", data), variant="own-classes")
    played = play(
        scenario, 3, 1, Implementation(Roles(**custom_roles.load(EXAMPLE)), name="own-classes")
    )
    assert played.failure is None
    assert not played.world.verdict().violations


DIFFERENT = {
    "fields": """
@dataclass(frozen=True)
class Once(Acceptor):
    seen: frozenset = frozenset()
    def on_accept(self, source, message):
        if message in self.seen:
            return self, [self._nack(source, message.ballot)]
        return Acceptor.on_accept(replace(self, seen=self.seen | {message}), source, message)
@dataclass(frozen=True)
class Counts(Learner):
    count: int = 0
    def on_accepted(self, source, message):
        return Learner.on_accepted(replace(self, count=self.count + 1), source, message)
""",
    "silent": """
class Silent(Acceptor):
    def _nack(self, source, ballot):
        return Ignore("too low")
""",
    "tells-all": """
class TellsAll(Acceptor):
    def on_accept(self, source, message):
        state, effects = super().on_accept(source, message)
        told = effects[-1].message
        return state, effects + [Send(1, told)] * (source != 1 and isinstance(told, Accepted))
""",
    "asks-twice": """
class AsksTwice(Proposer):
    def begin(self):
        state, effects = super().begin()
        return state, effects + [one for one in effects if isinstance(one, Send)]
""",
}


@pytest.mark.parametrize(
    ("name", "outcomes"),
    [
        ("fields", ["kept", "kept", "kept"]),
        ("silent", ["kept", "kept", "kept"]),
        ("tells-all", ["kept", "kept", "not judged"]),
        ("asks-twice", ["not judged", "kept", "kept"]),
    ],
)
def test_correct_class_that_differs_from_the_core_does_not_fail(
    checks_of, monkeypatch, name, outcomes
):
    """Behaviour that a part cannot represent is not checked, and never fails."""
    monkeypatch.setattr("orchestrator.trial.classes.checks._SEED_COUNT", 20)
    monkeypatch.setattr("orchestrator.trial.classes.checks._STATE_LIMIT_COUNT", 3_000)
    mine = checks_of(HEAD + DIFFERENT[name])
    assert [part().outcome for part in (mine.explore, mine.fuzz, mine.processes)] == outcomes


DEEP = {"half-quorum", "number-shared"}
"""These need four nodes or competing proposers, so the fuzzer finds them sooner."""
BROKEN = {
    name: getattr(variant.roles, role)
    for name, variant in VARIANTS.items()
    for role in ("acceptor", "proposer", "learner", "config")
    if getattr(variant.roles, role) is not getattr(ROLES, role) and name != "most-reported"
}
"""Only the rule check catches ``most-reported``."""


SAMPLE = ("promise-not-raised", "ignore-accepted", "across-ballots", "half-quorum")
"""A variant of the acceptor, the proposer, the learner and the configuration."""


@pytest.mark.parametrize("name", BROKEN if THOROUGH else SAMPLE)
def test_a_broken_variant_is_caught_as_a_file(checks_of, monkeypatch, name):
    monkeypatch.setattr("orchestrator.trial.classes.checks._SHRINK_LINE_COUNT", 2_000)
    mine = checks_of(Path(sys.modules[BROKEN[name].__module__].__file__).read_text())
    variant = VARIANTS[name]
    result = (
        mine.explore()
        if name not in DEEP and variant.counterexample_steps and variant.counterexample_steps < 10
        else mine.fuzz()
    )
    # The paper allows it to accept ballot 1 after 2. Its mistake is to forget 2 afterwards.
    rule = "R2" if name == "promise-not-raised" else variant.violates
    assert (result.outcome, result.rule) == ("broken", rule)
    assert result.story


RELAXED = """
class Again(Acceptor):
    def on_accept(self, source, message):
        if self.accepted == Proposal(message.ballot, message.value):
            return self, [Send(source, Accepted(self.instance, message.ballot, message.value))]
        return super().on_accept(source, message)
@dataclass(frozen=True)
class Remembers(Proposer):
    kept: Report | None = None
    def begin(self):
        return Proposer.begin(replace(self, kept=self.highest_report()))
    def highest_report(self):
        known = filter(None, (self.kept, super().highest_report()))
        return max(known, key=lambda report: report.accepted.ballot, default=None)
"""


def test_classes_that_use_both_relaxed_rules_pass(checks_of, monkeypatch):
    monkeypatch.setattr("orchestrator.trial.classes.checks._STATE_LIMIT_COUNT", 3_000)
    bound(monkeypatch, "classes.checks._SEED_COUNT", 40)
    mine = checks_of(HEAD + RELAXED)
    results = [part() for part in (mine.explore, mine.fuzz, mine.processes)]
    assert [result.outcome for result in results] == ["kept"] * 3, results


@pytest.mark.parametrize(
    ("old", "new", "part", "rule"),
    [
        ("self, [Send", "replace(self, promised=message.ballot), [Send", "explore", "R1"),
        ("return max(known", "return self.kept or max(known", "fuzz", "R4"),
    ],
    ids=["lowers its promise", "prefers the remembered report"],
)
def test_unsafe_neighbour_of_a_relaxed_rule_fails(checks_of, monkeypatch, old, new, part, rule):
    monkeypatch.setattr("orchestrator.trial.classes.checks._STATE_LIMIT_COUNT", 30_000)
    monkeypatch.setattr("orchestrator.trial.classes.checks._SHRINK_LINE_COUNT", 2_000)
    result = getattr(checks_of(HEAD + RELAXED.replace(old, new)), part)()
    assert (result.outcome, result.rule) == ("broken", rule)
    assert check_path(result.run).violations[0].rule == rule


def test_mistake_that_needs_three_ballots_is_found_by_the_model_checker(checks_of, monkeypatch):
    bound(monkeypatch, "classes.checks._MODELS", ())
    result = checks_of((HERE / "dozen/class_acknowledges_by_value.py").read_text()).explore()
    assert result.outcome == "broken", result


def test_class_that_prevents_any_choice_does_not_pass(checks_of, monkeypatch):
    """Doing nothing violates no safety rule, but must not pass."""
    bound(monkeypatch, "classes.checks._STATE_LIMIT_COUNT", 3_000)
    bound(monkeypatch, "classes.checks._SHRINK_LINE_COUNT", 2_000)
    mine = checks_of(preparing("return self, []"))
    assert mine.explore().outcome == "not judged"
    assert "an instance is still undecided" in mine.fuzz().sentence


FORGETFUL = preparing("self = replace(self, promised=max(self.promised, message.ballot))")


def test_shortest_counterexample_is_checkable_without_the_class_file(tried, lab, tmp_path):
    """A Promise that is not written to disk takes two steps to expose."""
    report = tried(FORGETFUL, "--only=class.explorer", "--only=class.fuzz")
    first, *others = report["parts"]
    assert (report["exit_code"], first["rule"], len(first["story"])) == (1, "R6", 2)
    assert "within 3 nodes" in first["detail"]
    assert {part["outcome"] for part in others} == {"not judged"}
    assert json.loads(Path(first["run"], "run.json").read_text())["classes"]["text"] == FORGETFUL
    (tmp_path / "mine.py").unlink()
    assert lab("check", first["run"]).returncode == 1
    assert all(str(tmp_path) not in file.read_text() for file in Path(first["run"]).iterdir())


def test_real_nodes_run_an_imported_class_that_prints(tried, tmp_path):
    """Only the user's class could violate R6, and its prints do not corrupt the log."""
    (tmp_path / "beside.py").write_text(FORGETFUL.replace("self = ", "print('{'); self = "))
    (part,) = tried("from beside import Mine", "--only=class.processes")["parts"]
    assert (part["outcome"], part["rule"]) == ("broken", "R6")


@pytest.mark.parametrize("world", ["sim", "local"])
@pytest.mark.parametrize("variant", ["mine.py", "own-classes"])
def test_no_scenario_loads_a_file(lab, tmp_path, monkeypatch, world, variant):
    (tmp_path / "mine.py").write_text(f"open({str(tmp_path / 'ran')!r}, 'w').close()")
    monkeypatch.setenv("PAXOS_UNSAFE_CLASSES", str(tmp_path / "mine.py"))
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))
    basic = (EXAMPLE.parents[1] / "scenarios" / "basic.yaml").read_text()
    (tmp_path / "it.yaml").write_text(f"{basic}variant: {variant}\nbreaks: R1\n")
    done = lab("scenario", "it.yaml", "--world", world)
    assert done.returncode == 2
    if variant == "own-classes":
        assert "--classes" in done.stderr.partition("error:")[2]
    else:
        assert (variant if world == "sim" else "stopped with exit code 2") in done.stderr
    assert not (tmp_path / "ran").exists()


OUTSIDE = "KEPT[0] = max(KEPT.get(0, Ballot.ZERO), message.ballot); self = replace(self, promised=KEPT[0]) if KEPT[0] > message.ballot else self"
WITH_FIELD = HEAD + "@dataclass(frozen=True)\nclass Mine(Acceptor):\n    seen: list = field({})"
WITH_FIELD += "\n    def on_accept(self, *given): return super().on_accept(*given)"
UNUSABLE = {
    "line 6: on_prepar is not a .* mean on_prepare": preparing("").replace(
        "def on_prepare", "def on_prepar"
    ),
    "line 5: Mine overrides nothing": HEAD + "class Mine(Acceptor): ...",
    "line 7: the file has a syntax error": preparing("if"),
    "has no subclass .* docs/how-to/test-your-implementation.md": "import paxos",
    "paxos-lab try -- python .*mine.py": "import os\nos.environ['PAXOS_LISTEN']",
    "several acceptors: Mine .*line 5.* Two .*line 9": preparing("") + "class Two(Acceptor): ...",
    "line 1: .*No module named 'absent'": "import absent",
    "line 1: .*by their plain names": "from . import beside",
    "line 1: the file exits": "raise SystemExit",
    "line 7: on_prepare raised ZeroDivisionError": preparing("1 / 0"),
    "line 7: on_prepare exits": preparing("sys.exit(0)"),
    "line 6: on_prepare returned None": preparing("return"),
    "line 6: .*must return the next Mine": preparing("return Acceptor(1), []"),
    "line 6: .* as an effect": preparing("return self, [message]"),
    "line 6: .*3 as Nack.ballot": preparing("return self, [Send(source, Nack(1, 3, 4))]"),
    "line 6: .*3 as Mine.promised": preparing("return replace(self, promised=3), []"),
    "line 6: .*refers to instance 7": preparing("return self, [Send(source, Status(7))]"),
    "line 6: .*sends to 0": preparing("return self, [Send(0, message)]"),
    "line 7: .*in place": preparing("self.promised = message.ballot"),
    "line 6: .*in place": preparing("object.__setattr__(self, 'promised', message.ballot)"),
    "line 6: .*randomness": preparing("if random.random() < 0.5: return self, []"),
    "line 6: .*outside": preparing(OUTSIDE),
    "line [56]: Mine has a mutable field": WITH_FIELD.format("default_factory=list"),
    "line [56]: making a Mine raised TypeError": WITH_FIELD.format("kw_only=True"),
}


@pytest.mark.parametrize("sentence", UNUSABLE)
def test_invalid_class_is_reported_with_its_source_line(checks_of, sentence):
    with pytest.raises(BadClass, match=sentence) as raised:
        checks_of(UNUSABLE[sentence]).explore()
    assert "mine.py" in str(raised.value)


@pytest.mark.parametrize(
    ("line", "exit_code"),
    [("if", 2), ("os._exit(0)", 2), ("while True: print('x' * 99)", 3), ("sum(iter(int, 1))", 3)],
)
def test_trial_survives_a_class_that_exits_or_hangs(tried, line, exit_code):
    report = tried(preparing(line), time_s=45)
    assert report["exit_code"] == exit_code
    assert report["parts"][0]["sentence"].startswith("mine.py, line 7: ")


@pytest.mark.parametrize(
    ("answer", "outcomes"),
    [
        (None, ["unusable", "not judged"]),
        (SOLUTIONS["on_prepare"], ["kept", "unusable"]),
        (UNSAFE["promise-before-write"][1], ["broken", "not judged"]),
    ],
    ids=["nothing", "solution", "mistake"],
)
def test_written_exercises_are_tested_and_empty_ones_are_reported(lab, tmp_path, answer, outcomes):
    assert lab("try", "--skeleton", "classes", "mine").returncode == 0
    file = tmp_path / "mine" / "my_paxos.py"
    if answer:
        starter = textwrap.indent(EXERCISES[0].starter, "    ")
        file.write_text(file.read_text().replace(starter, textwrap.indent(answer, "    ")))
    file.write_text(file.read_text() + FEW_SEEDS + QUICK_GRADING)
    only = ("--only", "class.fuzz", "--only", "class.processes")
    parts = json.loads(lab("try", "--json", "--time", "300", *only, file).stdout)["parts"]
    assert [part["outcome"] for part in parts] == outcomes
    named = re.findall(r"exercise (\d)", " ".join(part["sentence"] for part in parts))
    assert "".join(named) == ("" if "broken" in outcomes else "2345" if answer else "12345")


@pytest.mark.parametrize("part", ["exercise.on_prepare", "class.rules"])
def test_untouched_exercise_is_the_reason_for_no_verdict(lab, part):
    assert lab("try", "--skeleton", "classes", "mine").returncode == 0
    done = lab("try", "--only", part, "mine/my_paxos.py")
    assert done.returncode == 2
    assert done.stdout.splitlines()[-1] == "No verdict: an exercise has no answer yet."


def rules_result(folder, source):
    (folder / "mine.py").write_text(source)
    return check_rules(Roles(**Guard(folder / "mine.py").load()))


def picking(expression):
    """Return the file of exercises with a ``pick_value`` that prints and returns the expression."""
    answer = f"""def pick_value(self, reports, client_value):
    seen = [report for report in reports if report]
    print("seen", len(seen), chr(27))
    return {expression}
"""
    return assembled(SOLUTIONS | {"pick_value": answer})[0]


@pytest.mark.parametrize("source", [*DIFFERENT.values(), RELAXED], ids=[*DIFFERENT, "relaxed"])
def test_correct_class_that_differs_from_the_core_follows_the_rules(tmp_path, monkeypatch, source):
    monkeypatch.setattr("paxos.grading.rule_check.search._MAX_CALLS", 10_000 if THOROUGH else 500)
    result = rules_result(tmp_path, HEAD + source)
    assert result.outcome == "kept", result


@pytest.mark.parametrize("name", UNSAFE if THOROUGH else list(UNSAFE)[::12])
def test_answer_that_the_web_ui_rejects_fails(tmp_path, name):
    exercise, answer, *_ = UNSAFE[name]
    result = rules_result(tmp_path, assembled(SOLUTIONS | {exercise: answer})[0])
    assert result.outcome == "broken"
    assert result.run is None or check_path(result.run).violations[0].rule == result.rule


def test_failure_starts_with_the_call_and_names_a_run(tried, lab, tmp_path):
    source = picking("max((report.value for report in seen), default=client_value)")
    first, *others = tried(source, "--only=class", "--junit=grade.xml")["parts"]
    assert (first["name"], first["outcome"], first["rule"]) == ("class.rules", "broken", "R4")
    assert first["call"]["method"] == "pick_value"
    assert first["call"]["printed"].count("seen 2") == 1
    assert {part["outcome"] for part in others} == {"not judged"}
    assert lab("check", first["run"]).returncode == 1
    text = ET.parse(tmp_path / "grade.xml").find("testcase/failure").text  # noqa: S314
    assert text.splitlines()[1].startswith("pick_value")
    assert "seen 2" in text


def test_error_shows_what_only_the_failing_call_printed(tried):
    first, *_ = tried(picking("1 / 0 if seen else client_value"), "--only=class")["parts"]
    assert first["outcome"] == "unusable"
    assert "pick_value raised ZeroDivisionError" in first["sentence"]
    assert re.findall(r"seen \d", first["output"]) == ["seen 1"]


def test_fuzz_part_alone_catches_a_wrong_choice_among_three_reports(tried):
    module = sys.modules[VARIANTS["most-reported"].roles.proposer.__module__]
    (part,) = tried(Path(module.__file__).read_text() + FEW_SEEDS, "--only=class.fuzz")["parts"]
    assert (part["outcome"], part["rule"]) == ("broken", "R4")


def test_violation_outside_the_printed_rules_is_saved_as_a_run(tmp_path):
    """Only a run with random faults gives this acceptor a second instance."""
    result = rules_result(tmp_path, preparing("self = Mine(2) if self.instance == 2 else self"))
    assert (result.outcome, result.call) == ("broken", None)
    assert json.loads((result.run / "run.json").read_text())["members"][0] == "n1"
    assert check_path(result.run).violations[0].rule == result.rule


def test_proposer_that_ignores_nacks_passes_the_rules(tmp_path, monkeypatch):
    if not THOROUGH:
        monkeypatch.setattr("paxos.grading.rule_check.search._MAX_CALLS", 500)
    source = f"""{HEAD}class Mine(Proposer):
    def on_nack(self, source, message):
        return self, []
"""
    assert rules_result(tmp_path, source).outcome == "kept"
