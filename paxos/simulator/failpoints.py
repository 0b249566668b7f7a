"""Released aliases for names in :mod:`paxos.faults.failpoints`."""

from paxos.events.failpoints import SIMULATED_WORDS
from paxos.simulator import _legacy

Armed, FAILPOINTS = _legacy.Armed, SIMULATED_WORDS
