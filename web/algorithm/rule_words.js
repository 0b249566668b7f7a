// Generated from docs/explanation/paxos.md and docs/explanation/multi-paxos.md by `make web-texts`. Do not edit.

export const singleRules = {
  "1a": {"name": "1a", "role": "Proposer", "text": "Pick a ballot b that only you may use, above any that you have used or seen in a Nack. Sync b to disk, then send Prepare(b) to all. Keep b until it times out or Nacks for b rule out a majority; then start again after a random wait."},
  "1b": {"name": "1b", "role": "Acceptor", "text": "On Prepare(b): if you promised a higher ballot, reply Nack(b, that ballot). Otherwise promise b, sync, then reply Promise(b) with the ballot and value that you last accepted, if any."},
  "2a": {"name": "2a", "role": "Proposer", "text": "Wait for Promises for b from a majority, counting each acceptor once. Pick v only once for b: the value reported with the highest ballot, or the client's if none is reported. Send Accept(b, v) to all."},
  "2b": {"name": "2b", "role": "Acceptor", "text": "On Accept(b, v): if you promised a higher ballot, reply Nack. Otherwise accept (b, v), also promise b, sync, then reply Accepted(b, v)."},
  "learn": {"name": "Learn", "role": "Learner", "text": "Wait for Accepted(b, v) for the same b from a majority, counting each acceptor once, or for Learn(v). Only then report v as chosen, to clients and with Learn(v). Report a request as failed only if no Accept was or will be sent for it."},
  "restart": {"name": "Restart", "role": "Node", "text": "Restore all synced state. If any is lost or damaged, never use rules 1a to 2b again. As proposer, never resume a ballot from before the restart."},
};

export const multiRules = {
  "1a": {"name": "1a", "role": "Candidate", "text": "Pick a ballot b that only you may use, above any that you have used or seen. Sync b to disk, then send Prepare(b, s) to all; s is your first unapplied slot. Start again if you apply s before you lead. You may also start again if a command still waits after a random timeout that grows with each election."},
  "1b": {"name": "1b", "role": "Acceptor", "text": "On Prepare(b, s): if you have applied s, reply only with chosen values or a snapshot. Else, if you promised a higher ballot, reply Nack. Otherwise promise b for all slots, sync, then reply Promise(b) with the ballot and value that you last accepted in each slot from s on."},
  "2a": {"name": "2a", "role": "Leader", "text": "Wait for complete Promises for b from a majority, counting each acceptor once. For each slot i from s on, pick v only once for b: the value reported for i with the highest ballot; else a no-op if a later slot has a report; else new commands. Send Accept(b, i, v) to all."},
  "2b": {"name": "2b", "role": "Acceptor", "text": "On Accept(b, i, v): refuse as in 1b if you have applied i or promised a higher ballot. Otherwise accept (b, v) in slot i, also promise b for all slots, sync, then reply Accepted(b, i)."},
  "learn": {"name": "Learn", "role": "Learner", "text": "With Accepted(b, i) for the same b and i from a majority, counting each acceptor once, b's value is chosen in i. Its leader sends Commit(b, i) once b's values are chosen in all slots from s to i. On Commit(b, i), learn only the values that you accepted at b, up to i; ask a peer for the other chosen values. Apply learned slots in order, skipping none; run a repeated write only once. Answer a command, even a read, only after applying a slot that holds it."},
  "restart": {"name": "Restart", "role": "Node", "text": "Keep each accepted proposal on disk until you have synced a snapshot that covers its slot. Never go back to an older snapshot. Restore all synced state, and never lead with a ballot from before the restart. If synced state is lost or damaged, use rules 1a to 2b again only in a new epoch, in whose slots the old disk cannot vote."},
};

export const definitions = "A node handles one message at a time. A majority is more than half of all acceptors, whether they are up or not. To sync is to store state so that it survives a power loss; if a sync fails, send nothing that depends on it.";
