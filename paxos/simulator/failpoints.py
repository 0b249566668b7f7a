"""Released names of what is in :mod:`paxos.faults.failpoints`."""

from paxos.events.failpoints import SIMULATED_WORDS
from paxos.faults.failpoints import armed_at

Armed, FAILPOINTS = armed_at, SIMULATED_WORDS
