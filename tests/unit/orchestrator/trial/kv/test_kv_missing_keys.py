"""How `try --kv` treats a store's answers for a missing key, in virtual time."""

import pytest

from orchestrator.trial.report import Outcome
from tests.support.trial.raft import Raft, options_of
from tests.support.trial.virtual_store import try_virtually


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def _quiet_result(node):
    run = try_virtually([], 1, names=["kv.quiet"], create=lambda *x: node(*x, options_of([])))
    return run.report.results["kv.quiet"]


def _answering(function, answer):
    """Return a node class that gives this answer if the function finds no key."""

    class Node(Raft):
        def run(self, body):
            is_missing = body["type"] == function and body["key"] not in self.store
            return answer if is_missing else super().run(body)

    return Node


@pytest.mark.parametrize(
    ("function", "answer"),
    [
        ("read", {"kind": "error", "code": 20}),
        ("read", {"kind": "read_ok", "value": None}),
        ("cas", {"kind": "error", "code": 22}),
    ],
)
def test_valid_answer_for_a_missing_key_passes(function, answer):
    assert _quiet_result(_answering(function, answer)).outcome is Outcome.KEPT


@pytest.mark.parametrize("code", [14, 1000])
def test_other_code_for_a_missing_key_is_named_beside_the_followers_errors(code):
    result = _quiet_result(_answering("read", {"kind": "error", "code": code}))
    assert result.outcome is Outcome.NOT_CHECKED
    errors, advice = result.story[-2:]
    assert f'"code": {code}}}' in errors
    assert '"code": 11}' in errors
    assert "code 20" in advice


@pytest.mark.parametrize("admits_it", [True, False])
def test_cas_that_creates_a_missing_key_fails(admits_it):
    class Creates(Raft):
        def run(self, body):
            if body["type"] != "cas" or body["key"] in self.store:
                return super().run(body)
            self.store[body["key"]] = body["to"]
            return {"kind": "cas_ok"} if admits_it else {"kind": "error", "code": 20}

    assert _quiet_result(Creates).outcome is Outcome.BROKEN
