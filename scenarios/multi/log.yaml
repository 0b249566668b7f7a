# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: Three writes fill three slots of the log
predict: >-
  Clients write x=1, y=2 and x=3, one after another. One Paxos instance chooses
  only one value. How do three nodes agree on all three writes and their order?
nodes: 3
# The long timeout keeps a slow machine from causing a second election.
settings: {election_timeout_ms: 120000}
steps:
  - say: The first write will make n1 run phase 1, for all slots at once.
    put: {key: x, value: "1", at: n1}
  - applied: {}
  - say: The second write needs only phase 2.
    put: {key: "y", value: "2", at: n1}
  - applied: {}
  - say: The third write arrives at n3, which forwards it to the leader.
    put: {name: last, key: x, value: "3", at: n3}
  - applied: {}
expectations:
  - answer: {of: last, revision: 4}
    fact: the write at n3 is ordered after the two writes at n1
must_happen:
  - fact: n1 proposed all three slots with the ballot of its only election
    lines:
      - {event: leader_elected, node: n1, slot: 1, ballot: $ballot}
      - {event: slot_opened, node: n1, ballot: $ballot, count: 3, each: slot}
  - fact: n3 forwarded its client's request to the leader
    lines: {event: multi_forward_sent, node: n3, to: n1}
notice: >-
  Each write gets a slot, and each slot is one Paxos instance. Every node
  applies the slots in order, so all three stores end with x=3 and y=2.
