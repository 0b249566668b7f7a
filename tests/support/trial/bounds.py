"""Smaller bounds for the parts of a trial, for tests whose subject is not a part's extent.

The full list keeps the real bounds.
"""

from orchestrator.trial.acceptor import sequences
from tests.support.thorough import THOROUGH

_FEW_SEEDS = """
import orchestrator.trial.classes.checks as _checks; _checks._SEED_COUNT = 10
"""
_QUICK_GRADING = """
import paxos.grading.rule_check.search as _search; _search._MAX_CALLS = 500
import paxos.sandbox.user_code.checks as _grading; _grading._COMMON_SEEDS = range(1, 3)
"""
# A test cannot patch a worker. But the tested file runs there, so it can end with these lines.
FEW_SEEDS = "" if THOROUGH else _FEW_SEEDS
QUICK_GRADING = "" if THOROUGH else _QUICK_GRADING


def bound(monkeypatch, name, value):
    """Set a limit, which is named by its path in ``orchestrator.trial``."""
    if not THOROUGH:
        monkeypatch.setattr(f"orchestrator.trial.{name}", value)


def few_sequences(monkeypatch):
    """Test an acceptor with a sample of the sequences of three requests, and with one race of a kind."""
    every = sequences.every
    bound(monkeypatch, "acceptor.sequences.every", lambda n: every(n)[:: 1 if n < 3 else 9])
    bound(monkeypatch, "acceptor.sequences._RACE_REPEAT_COUNT", 1)


def one_crash(monkeypatch):
    """Keep the last sequence with a crash. It has two writes, so it creates and changes the state."""
    around = sequences.around
    bound(monkeypatch, "acceptor.sequences.around", lambda fault: around(fault)[-1:])
