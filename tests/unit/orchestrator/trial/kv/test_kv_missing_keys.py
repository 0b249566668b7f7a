"""How `try --kv` treats a store's answers for a missing key, in virtual time."""

import pytest

from orchestrator.trial.kv.clients import StoreClients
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
        ("read", {"kind": "error", "code": 14}),
        ("read", {"kind": "error", "code": 1000}),
        ("cas", {"kind": "error", "code": 22}),
    ],
)
def test_valid_answer_for_a_missing_key_passes(function, answer):
    assert _quiet_result(_answering(function, answer)).outcome is Outcome.KEPT


@pytest.mark.parametrize("code", [0, 13])
def test_code_of_a_timeout_or_crash_for_a_missing_key_is_named_beside_the_followers_errors(code):
    result = _quiet_result(_answering("read", {"kind": "error", "code": code}))
    assert result.outcome is Outcome.NOT_CHECKED
    errors, advice = result.story[-2:]
    assert f'"code": {code}}}' in errors
    assert '"code": 11}' in errors
    assert "code 20" in advice


def test_own_error_does_not_hide_that_an_acknowledged_write_is_missing():
    clients = StoreClients()
    for function, reply in (
        ("write", {"type": "write_ok"}),
        ("read", {"type": "error", "code": 14}),
    ):
        now_ns = 2 * len(clients.operations)
        request = clients.request("n0", function, 1, now_ns)
        answer = reply | {"in_reply_to": request["body"]["msg_id"]}
        clients.on_reply(request["src"], answer, now_ns + 1)
    assert list(clients.unread_keys) == [1]


@pytest.mark.parametrize("admits_it", [True, False])
def test_cas_that_creates_a_missing_key_fails(admits_it):
    class Creates(Raft):
        def run(self, body):
            if body["type"] != "cas" or body["key"] in self.store:
                return super().run(body)
            self.store[body["key"]] = body["to"]
            return {"kind": "cas_ok"} if admits_it else {"kind": "error", "code": 20}

    assert _quiet_result(Creates).outcome is Outcome.BROKEN
