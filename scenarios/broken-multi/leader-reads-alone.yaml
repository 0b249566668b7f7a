# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A replaced leader returns a stale value
variant: leader-reads-alone
breaks: L3
predict: >-
  The leader n1 is cut off, and the majority changes fruit from apple to pear.
  n1 answers reads from its own store. What does a client that reads from n1 get?
nodes: 3
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n1 is cut off. A client will write pear at n2, which will take over.
    partition: [[n1], [n2, n3]]
  - put: {name: write, key: fruit, value: pear, at: n2}
  - say: After that write has completed, a client reads from n1.
    get: {name: read, key: fruit, at: n1, background: true}
  - wait: {event: commands_received, node: n1, commands.0.op: get}
  - heal: all
  - await: read
expectations:
  - answer: {of: write}
    fact: the write of pear is acknowledged
  - answer: {of: read, value: apple}
    fact: a later read returns apple, which is stale
notice: >-
  It gets apple, although pear was acknowledged before the read began. A leader
  cannot know that it still leads without hearing from a majority. The correct
  protocol gives the read a slot, so n1 replies only after the partition heals,
  with pear.
