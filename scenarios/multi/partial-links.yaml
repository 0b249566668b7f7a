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
  Yes, after a few timeouts. Paxos makes progress only if the leader reaches a
  majority. n1 is alive, so a detector of crashed nodes would not replace it.
  Instead, a node whose command is late runs a pre-vote: it asks its peers for
  their route to the leader. Only n3 answers n1, so n1 stops offering a route,
  and hands its command to n3. A majority answers n3's pre-vote and has no
  route, so n3 starts a ballot. The other nodes could not win, and start none.
