"""Mistakes that show only with unusual values, concurrent calls, more members or a new disk."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from orchestrator.trial.acceptor import checks as acceptor
from orchestrator.trial.acceptor import sequences
from orchestrator.trial.acceptor.failures import Failure
from orchestrator.trial.acceptor.sequences import Crash, Question
from orchestrator.trial.proposer import checks as proposer
from orchestrator.trial.proposer.cases import CASES
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.process import LocalProgram
from paxos.check import check_and_replay_path
from paxos.protocol import Accept, Ballot, Prepare, Promise
from tests.support.thorough import if_thorough
from tests.support.trial.bounds import bound, few_sequences
from tests.support.trial.clusters import trap
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import HERE, python, trial


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setattr(proposer, "PATIENCE_S", 120)


@pytest.fixture
def as_acceptor(monkeypatch):
    """Return a function that runs ``acceptor.sequences`` with only a few of its plain sequences."""
    every = sequences.every
    monkeypatch.setattr(sequences, "every", lambda _: every(1)[:1])

    def play(trait, *, restarts=True):
        given = trial(python(HERE / "small_acceptor.py", trait))
        return acceptor.short_sequences(replace(given, restarts=restarts))

    return play


@pytest.fixture
def as_proposer(tmp_path):
    """Return a function that runs selected proposer cases on the patched example."""

    def play(name, fits):
        program = LocalProgram(whole_node(tmp_path, name))
        given = trial(program, ["Prepare", "Accept", "Propose"])
        return proposer.play(given, list(filter(fits, CASES)))

    return play


@pytest.mark.parametrize(
    "trait", ["rejects while locked", "repeats nothing", *if_thorough("one lock")]
)
def test_correct_acceptor_passes(as_acceptor, monkeypatch, trait):
    bound(monkeypatch, "acceptor.sequences._RACE_REPEAT_COUNT", 3)
    result = as_acceptor(trait)
    assert result.outcome is Outcome.KEPT, result


@pytest.mark.parametrize(
    ("trait", "rule", "value"),
    [
        ("empty is nothing", "R2", "''"),
        *if_thorough(
            ("first word", "R2", "' two  words '"),
            ("raw lines", "restart", r"'one\ntwo\r\n\n'"),
            ("ascii", "R2", "'Größe 日本語 🍐'"),
            ("short buffer", "R2", "'long------'… (65,536 bytes)"),
        ),
    ],
)
def test_acceptor_that_damages_a_value_fails(as_acceptor, trait, rule, value):
    result = as_acceptor(trait)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule), result
    assert result.story[1] == f"Accept(1.g1, {value})\tAccepted"
    assert "any UTF-8 text" in result.hint


def test_an_unusual_value_that_is_only_forgotten_gets_no_hint_about_values():
    ballot, value = Ballot(1, 101), " two  words "
    exchanges = [
        SimpleNamespace(
            step=Question(Accept, 0, Crash.KILL, value), request=Accept(1, ballot, value)
        ),
        SimpleNamespace(step=Question(Prepare, 1), request=None, reply=Promise(1, ballot, None)),
    ]
    assert "--no-restarts" in Failure("R2", exchanges, None).hint


@pytest.mark.parametrize(
    "trait", ["no lock in Prepare", *if_thorough("saves after the lock", "no lock")]
)
def test_acceptor_with_a_race_fails(as_acceptor, trait):
    result = as_acceptor(trait)
    assert result.outcome is Outcome.BROKEN, result
    assert "sent with step 2" in result.story[2]
    assert "Hold a lock" in result.hint
    assert result.rule in {
        violation.rule for violation in check_and_replay_path(result.run).violations
    }


@pytest.mark.parametrize("trait", ["first word", "saves after the lock"])
def test_mistake_on_disk_is_not_tested_without_restarts(as_acceptor, monkeypatch, trait):
    bound(monkeypatch, "acceptor.sequences._RACE_REPEAT_COUNT", 3)
    assert as_acceptor(trait, restarts=False).outcome is Outcome.KEPT


@pytest.mark.parametrize(
    ("trait", "words"),
    [
        ("repeats the accepted ballot", "the Promise names the ballot 1.g1, not 3.g1"),
        *if_thorough(
            ("repeats its own ID", "the Accepted names the ballot 1.n1, not 1.g1"),
            ("repeats the old value", "the Accepted names the value 'apple', not 'pear'"),
        ),
    ],
)
def test_reply_that_names_another_ballot_or_value_fails(as_acceptor, trait, words):
    """A proposer that relies on these fields would count the reply for another proposal."""
    result = as_acceptor(trait)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, "contract"), result
    assert result.story[-1].endswith(words)


@pytest.mark.parametrize(
    ("name", "fits", "rule"),
    [
        ("ignores an empty report", lambda case: case.values[0] == "", "R4"),
        *if_thorough(("strips the value", lambda case: case.wanted is not None, "R4")),
    ],
)
def test_faulty_proposer_fails(as_proposer, name, fits, rule):
    result = as_proposer(name, fits)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule), result
    assert check_and_replay_path(result.run).violations[0].rule == rule


def test_acceptor_that_keeps_the_old_ballot_of_an_equal_value_fails(tmp_path, monkeypatch):
    few_sequences(monkeypatch)
    program = LocalProgram(whole_node(tmp_path, "keeps the ballot of an equal value"))
    result = acceptor.short_sequences(trial(program))
    assert (result.outcome, result.rule) == (Outcome.BROKEN, "R2"), result


def test_proposer_may_refuse_an_unusual_value_of_a_client(as_proposer):
    result = as_proposer("refuses an empty value", lambda case: case.wanted is not None)
    assert result.outcome is Outcome.KEPT, result


def test_ballot_counter_that_is_never_stored_fails(as_proposer):
    """The earlier cases raise the counter, so only the kill on a new node shows the reuse."""
    result = as_proposer(
        "one counter in memory",
        lambda case: case.is_killed or (len(case.members) == 3 and case.must_choose),
    )
    assert (result.outcome, result.rule) == (Outcome.BROKEN, "R3"), result


def test_answer_after_half_of_the_acceptances_fails(tmp_path):
    """The node sends no Learn, so only its answer to the client shows its quorum."""
    program = LocalProgram(whole_node(tmp_path, "flexible quorums", "tells nobody"))
    result = trap(program, "only half accept")
    assert (result.outcome, result.rule) == (Outcome.BROKEN, "R7"), result
