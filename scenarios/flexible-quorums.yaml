# yaml-language-server: $schema=schema.json
version: 1
title: The phases' quorums must overlap, but can differ in size
predict: >-
  Of five nodes, phase 1 needs four and phase 2 needs two. Three nodes are
  killed just after n1 completes phase 1. Can n1 finish? Can a new ballot
  succeed while two nodes are down?
nodes: 5
quorums: [4, 2]
instances: [fruit, drink]
settings:
  # n1 waits in phase 2 instead of retrying.
  patience_ms: 60000
  backoff_most_ms: 300
  own_ballots: false
steps:
  - say: n1 proposes apple. Its Accepts to the other nodes will be held.
    hold: {name: accepts, from: n1, to: [n2, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, instance: fruit, background: true, timeout_ms: 60000}
  - wait: {event: accepted_received, node: n1, instance: fruit}
  - say: n3, n4 and n5 are killed.
    kill: [n3, n4, n5]
  - say: The Accepts are released. n1 and n2 are a phase 2 quorum.
    release: {name: accepts}
  - await: apple
  - say: n3 restarts, so only two nodes are down.
    start: n3
  - configure: {patience_ms: 400}
  - say: n2 proposes tea in another instance. Three Promises will be one too few.
    propose: {name: tea, at: n2, value: tea, instance: drink, background: true, timeout_ms: 60000}
  - wait: {event: timeout_fired, node: n2, instance: drink, timer: patience, have: [[n1, n2, n3]]}
  - say: n4 restarts, and four nodes are a phase 1 quorum.
    start: n4
  - await: tea
  - say: n5 restarts, and will catch up.
    start: n5
  - learned: {by: all, value: apple, instance: fruit}
  - learned: {by: all, value: tea, instance: drink}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client gets the reply that apple is chosen
  - answer: {of: tea, outcome: ok, value: tea, yours: true}
    fact: n2's client gets the reply that tea is chosen
must_happen:
  - fact: n1 learned apple from two acceptors while three nodes were down
    lines:
      - {event: node_exited, of: [n3, n4, n5], count: 3, each: of}
      - {event: value_learned, node: n1, value: apple, acceptors: [[n1, n2]]}
      - {event: node_started, node: n3}
  - fact: with two nodes down, n2 timed out in phase 1 and sent no Accept
    lines:
      - {event: node_started, node: n3}
      - absent: {event: accept_sent, instance: drink}
      - {event: timeout_fired, node: n2, phase: preparing, have: [[n1, n2, n3]], quorum: 4}
      - absent: {event: accept_sent, instance: drink}
      - {event: node_started, node: n4}
show:
  - {event: timeout_fired, node: n2, timer: patience, have: [[n1, n2, n3]]}
notice: >-
  Any four of five nodes include one of any two, so phase 1 finds every value
  that was chosen at a lower ballot. The smaller phase 2 quorum has a price: a
  new ballot tolerates only one failure.
