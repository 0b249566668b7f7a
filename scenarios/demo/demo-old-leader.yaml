# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: An old leader cannot answer with a stale value
nodes: 3
# The long timeout keeps a slow machine from causing further elections.
settings: {election_timeout_ms: 120000}
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n1 is cut off. A client will write to n2, which will take over.
    partition: [[n1], [n2, n3]]
  - put: {name: write, key: fruit, value: pear, at: n2}
  - applied: {by: [n2, n3]}
  - say: n1 still holds apple. But a read needs a slot, and so a majority.
    get: {name: read, key: fruit, at: n1, background: true, timeout_ms: 3000}
  - wait: {event: multi_accepted_received, node: n1, source: n1, slot: 2}
  - await: read
  - say: The partition heals, and n1 will find out that it was replaced.
    heal: all
  - applied: {}
expectations:
  - answer: {of: write}
  - answer: {of: read, outcome: unknown}
must_happen:
  - fact: n1 never answered the read, and gave up its ballot
    lines:
      - {event: slot_opened, node: n1, slot: 2, commands.0.op: get}
      - absent: {event: commands_answered, node: n1}
      - {event: leader_resigned, node: n1}
