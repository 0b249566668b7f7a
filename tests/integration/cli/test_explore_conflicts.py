"""``explore`` checks a real conflict: by default, in an edited core, and with any quorum sizes."""

import inspect
import itertools
import json
import re
import sys
import textwrap

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.verification import explore as command
from paxos import explorer
from paxos.explorer import ALWAYS, Model
from paxos.explorer.coverage import untested
from paxos.protocol import Acceptor, Learner, Proposer
from tests.support.thorough import THOROUGH, if_thorough

pytestmark = pytest.mark.timeout(900)


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def explore(*words):
    return CliRunner().invoke(app, ["explore", *words], catch_exceptions=False)


def edit_core(monkeypatch, role, method, old, new):
    """Change the source of a method of the core itself, as a student would."""
    source = textwrap.dedent(inspect.getsource(getattr(role, method)))
    assert source.count(old) == 1
    defined = {}
    exec(source.replace(old, new), vars(sys.modules[role.__module__]), defined)  # noqa: S102
    monkeypatch.setattr(role, method, defined[method])


def test_default_visits_the_whole_textbook_model():
    result = explore()
    assert result.exit_code == 0, result.output
    assert re.findall(r"([\d,]+) states", result.stdout) == ["517,364", "1,198,251", "4,415"]
    assert re.search(r"Not tested: .* choice .*paxos-lab fuzz`", " ".join(result.output.split()))


BUGS = {
    "ignore-accepted": ("R4", Proposer, "_push", "self.highest_report()", "None"),
    "accept-below-promise": (
        "R1",
        Acceptor,
        "on_accept",
        "message.ballot < self.promised",
        "False",
    ),
    "promise-not-raised": ("R1", Acceptor, "on_accept", "promised=message.ballot, ", ""),
}


@pytest.mark.parametrize("bug", BUGS)
def test_default_finds_a_bug_in_the_core(monkeypatch, bug):
    rule, *edit = BUGS[bug]
    edit_core(monkeypatch, *edit)
    if not THOROUGH:
        # This model is large, and with its single ballot it cannot show any of these bugs.
        models = tuple(name for name in command._DEFAULT_MODELS if name != "disk")
        monkeypatch.setattr(command, "_DEFAULT_MODELS", models)
    result = explore()
    assert result.exit_code == 1, result.output
    assert re.search(rf"^ +{rule} .* broken ", result.output, re.MULTILINE)
    assert "Counterexample: " in result.output


def test_default_does_not_pass_a_core_that_it_cannot_reduce(monkeypatch):
    """The edit is safe, but a late Accepted now makes its recipient send Learn again."""
    ignored = '[Ignore("it has learned already")]'
    edit_core(monkeypatch, Learner, "on_accepted", ignored, "self._tell((source,))")
    monkeypatch.setattr(command, "_MAX_UNREDUCED_STATES", 1_000)
    monkeypatch.setattr(command, "_DEFAULT_MODELS", ("textbook",))
    result = explore()
    assert result.exit_code == 3
    assert "Not checked: textbook." in result.output
    assert "holds" not in result.output


def test_any_option_selects_the_released_default_model():
    report = json.loads(explore("--json").stdout)
    assert (report["model"], report["distinct"]) == ("crash", 174_435)
    assert report["verdicts"]["agreement"] == "holds"
    assert "agreement" in report["untested"]


@pytest.mark.parametrize(
    ("words", "rule"),
    [
        ("tiny", "agreement"),
        ("messages --values 1", "agreement"),
        ("--protocol multi two-slots", "reads"),
    ],
)
def test_rule_that_the_bounds_cannot_test_is_not_said_to_hold(words, rule):
    result = explore(*words.split())
    assert result.exit_code == 0
    assert re.search(rf"^ +{rule} .* not tested", result.output, re.MULTILINE)
    assert " holds" in result.output


@pytest.mark.parametrize("bounds", list(itertools.product((1, 2), (1, 2), (1, 2), (0, 1))), ids=str)
def test_agreement_counts_as_tested_exactly_if_disjoint_quorums_can_violate_it(bounds):
    model = Model(2, *bounds, whole_steps=True, reduced=True, quorums=(1, 1))
    exploration = explorer.explore(model, until=ALWAYS)
    assert ("agreement" in exploration.traces) == ("agreement" not in untested(model))


@pytest.mark.parametrize(
    ("promises", "accepts"),
    # A safe pair needs a complete search. The default search above already covers (2, 2).
    [(1, 1), (1, 2), (2, 1), (3, 1), *if_thorough((1, 3), (2, 2), (2, 3), (3, 2), (3, 3))],
)
def test_three_nodes_are_safe_exactly_if_the_quorums_overlap(promises, accepts):
    result = explore("--nodes", "3", "--quorums", f"{promises},{accepts}", "--json")
    report = json.loads(result.stdout)
    is_safe = promises + accepts > 3
    assert result.exit_code == (0 if is_safe else 1)
    assert bool(result.stderr) != is_safe
    assert "agreement" not in report["untested"]
    if is_safe:
        assert set(report["verdicts"].values()) == {"holds", "seen"}
    else:
        assert report["first_broken"] == report["first_broken_in_log"] == "agreement"
        # Each ballot needs a request, a Prepare and a Promise for each acceptor of its phase 1
        # quorum, and an Accept for each acceptor of its phase 2 quorum.
        assert report["steps"]["agreement"] == 2 * (1 + 2 * promises + accepts)
