// The logged names of failpoints, as in paxos/events/failpoints.py.

export const BEFORE_WRITE = "before the write";
export const BEFORE_SYNC = "between the write and its sync";
