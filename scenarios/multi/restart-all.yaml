# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: Acknowledged writes survive a power loss on all nodes
predict: >-
  All nodes lose power. Their last checkpoint is at slot 3, and no node has
  written to disk that slot 4 is chosen. Is the write in slot 4 lost?
nodes: 3
settings: {checkpoint_slot_count: 3}
steps:
  - say: After three writes, every node will write a checkpoint.
    put: {key: fruit, value: apple, at: n1}
  - put: {key: color, value: red, at: n1}
  - put: {key: size, value: large, at: n1}
  - wait: {event: checkpoint_persisted, slot: 3, count: 3, each: node}
  - say: A fourth write will succeed. Then all nodes will lose power.
    cas: {name: swap, key: fruit, expected: apple, value: pear, at: n1}
  - applied: {}
  - power_loss: all
  - say: The nodes restart from their checkpoints.
    start: all
  - say: A client reads. Phase 1 will find slot 4 among the accepted proposals.
    get: {name: read, key: fruit, at: n1}
  - applied: {}
expectations:
  - answer: {of: swap, swapped: true}
  - answer: {of: read, value: pear, revision: 5}
    fact: all four writes survive, and each took effect once
must_happen:
  - fact: every node restarted from its checkpoint at slot 3
    lines: {event: multi_recovered, slot: 3, count: 3, each: node}
  - fact: the leader used a higher ballot, and proposed slot 4 again
    lines:
      - {event: slot_opened, slot: 4, origin: clients, ballot: $before, value: $batch}
      - {event: slot_opened, slot: 4, origin: reported, ballot: {above: $before}, value: $batch}
notice: >-
  No. A majority synced the proposal before the client got its reply, so every
  later phase 1 that covers slot 4 finds its value. That is why a slot needs no
  second sync. Only a later vote records that a slot is chosen.
