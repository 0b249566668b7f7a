# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: The only node that reaches a majority takes over
predict: >-
  All links fail except those of n3. The leader n1 still reaches n3, but no
  majority. Can a client of n1 write?
nodes: 5
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: Now every node reaches only n3.
    partition: [[n3, n1], [n3, n2], [n3, n4], [n3, n5]]
  - say: A client writes to n1, whose Accept can get only two of five votes.
    put: {name: write, key: fruit, value: pear, at: n1, timeout_ms: 60000}
    limit_s: 70
  - say: A client reads from n5, which cannot reach n1.
    get: {name: read, key: fruit, at: n5}
  - heal: all
  - applied: {}
expectations:
  - answer: {of: write}
    fact: the old leader's client gets its answer
  - answer: {of: read, value: pear}
    fact: the read at another node returns the new value
must_happen:
  - fact: n1 passed its command to n3, which then became the leader
    lines:
      - {event: multi_forward_received, node: n3, source: n1}
      - {event: leader_elected, node: n3}
      - {event: commands_answered, node: n1}
notice: >-
  Yes, after two timeouts. Paxos is safe with any links, but it makes progress
  only if the leader reaches a majority. n1 is alive, so a detector of crashed
  nodes would not replace it. Instead n1 hands its overdue command to its
  peers. n3 sees that the command is still not chosen, and takes over.
