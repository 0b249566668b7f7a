"""Aliases for names in :mod:`paxos.faults.failpoints`, kept for compatibility."""

from paxos.events.failpoints import SIMULATED_WORDS
from paxos.simulator import _legacy

Armed, FAILPOINTS = _legacy.Armed, SIMULATED_WORDS
