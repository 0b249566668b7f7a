"""Released names of what is in :mod:`paxos.faults.failpoints`."""

from paxos.faults import failpoints

Armed, FAILPOINTS = failpoints.armed_at, failpoints.SIMULATED_WORDS
