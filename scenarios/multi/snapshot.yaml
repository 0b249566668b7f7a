# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A node that is far behind catches up from a snapshot
predict: >-
  While n3 is down, the other nodes write checkpoints and discard the old slots
  of the replicated log. How does n3 get the writes that it missed?
nodes: 3
settings: {checkpoint_slot_count: 4}
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n3 is killed. The other two are a majority and keep working.
    kill: n3
  - put: {key: fruit, value: pear, at: n1}
  # Two clients fill at least 12 slots, so that slot 2 is more than two checkpoints old.
  - workload: {clients: 2, operations: 24, at: n1}
  - applied: {}
  - say: n3 restarts, and will ask for slots that no node has any more.
    start: n3
  - applied: {}
  - say: A client reads from n3.
    get: {name: read, key: fruit, at: n3}
  - applied: {}
expectations:
  - answer: {of: read, value: pear}
    fact: n3 returns the value that was written while it was down
must_happen:
  - fact: n1 wrote at least three checkpoints
    lines: {event: checkpoint_persisted, node: n1, count: 3}
  - fact: n3 installed a snapshot, and never applied slot 2 itself
    lines:
      - absent: {event: slot_applied, node: n3, slot: 2}
      - {event: snapshot_installed, node: n3}
      - absent: {event: slot_applied, node: n3, slot: 2}
  - fact: n3 saved the snapshot as its own checkpoint
    lines:
      - {event: snapshot_installed, node: n3, digest: $store}
      - {event: checkpoint_persisted, node: n3, digest: $store}
notice: >-
  A peer sends its whole store as of its last checkpoint, and then any slots
  after it. n3 never sees the write of pear, only its result. Checkpoints keep
  the disk small, however long the replicated log grows.
