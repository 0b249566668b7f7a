"""The model checker for Multi-Paxos."""

from paxos._multi.replica import Replica
from paxos.explorer._multi.models import MODELS
from paxos.explorer._multi.search import Search


def test_search_reports_a_broken_invariant(monkeypatch):
    """The patched candidate keeps its ballot after it has applied the slot of its Prepare."""
    monkeypatch.setattr(Replica, "restart_outdated_election", lambda _self: None)
    (evidence,) = Search(MODELS["election"]).run().counterexamples["invariants"].evidence
    assert evidence.endswith("a candidate has not applied the first slot of its Prepare")
