# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A partitioned leader cannot return a stale value
predict: >-
  The leader n1 is cut off, and the majority changes fruit from apple to pear.
  n1 still believes that it leads. What does a client that reads from n1 get?
nodes: 3
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n1 is cut off. A client will write to n2, which will take over.
    partition: [[n1], [n2, n3]]
  - put: {name: write, key: fruit, value: pear, at: n2}
  - applied: {by: [n2, n3]}
  - say: A client reads from n1, whose store still holds apple.
    get: {name: read, key: fruit, at: n1, background: true}
  - wait: {event: multi_accepted_received, node: n1, source: n1, slot: 2}
  - say: The partition heals, and n1 will find out that it was replaced.
    heal: all
  - await: read
  - applied: {}
expectations:
  - answer: {of: write}
    fact: the majority accepts a write during the partition
  - answer: {of: read, value: pear}
    fact: the read at the old leader returns the new value
must_happen:
  - fact: two nodes believed that they led, and proposed different values for slot 2
    lines:
      - {event: slot_opened, node: [n2, n3], slot: 2, commands.0.value: pear}
      - {event: slot_opened, node: n1, slot: 2, commands.0.op: get}
  - fact: n1 did not reply until it had given up its ballot
    lines:
      - {event: slot_opened, node: n1, slot: 2, ballot: $old}
      - absent: {event: commands_answered, node: n1}
      - {event: leader_resigned, node: n1, ballot: $old}
      - {event: commands_answered, node: n1}
notice: >-
  It gets pear, but only after the partition heals. A read needs a slot, and n1
  cannot get a majority for one. If a leader answered reads from its own store,
  this client would get apple after another client had written pear.
