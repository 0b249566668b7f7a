# yaml-language-server: $schema=schema.json
version: 1
title: A majority is killed, nothing moves, then it comes back
predict: >-
  Three of five nodes are killed and n1 proposes apple. What can the two that
  are left do? And what is needed to go on: all three, or fewer?
nodes: 5
instances: [fruit]
settings: {backoff_most_ms: 300}
steps:
  - say: n3, n4 and n5 are killed.
    kill: [n3, n4, n5]
  - say: n1 wants apple chosen.
    propose: {name: apple, at: n1, value: apple, background: true}
  - say: No quorum is left. n1 waits, gives up its ballot, and tries a higher one.
    wait: {event: timeout_fired, node: n1, timer: patience, have: [[n1, n2]], count: 2}
  - say: One node comes back, and three of five are a majority.
    start: n3
  - await: apple
  - say: The other two come back and ask what they missed.
    start: [n4, n5]
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that its value, apple, is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: three processes ended with exit code 137
    lines:
      - {event: node_exited, exit_code: 137, of: [n3, n4, n5], count: 3, each: of}
  - fact: without a majority nothing was learned, and n1 had two promises where it needed three
    lines:
      - {event: fault_applied, fault: kill}
      - absent: {event: value_learned}
      - {event: timeout_fired, node: n1, timer: patience, phase: preparing, quorum: 3}
      - absent: {event: value_learned}
      - {event: node_started, node: n3}
      - {event: value_learned, node: n1, value: apple}
  - fact: n1 began a higher ballot after one that got no quorum
    lines:
      - {event: prepare_sent, node: n1, ballot: $first}
      - {event: timeout_fired, node: n1, timer: patience, ballot: $first}
      - {event: prepare_sent, node: n1, ballot: {above: $first}}
  - fact: a node that was away learned it after its return
    lines:
      - {event: node_started, node: n5}
      - {event: value_learned, node: n5, value: apple}
notice: >-
  Two of five can do nothing, and lose nothing: what they promised stays on
  disk. One node more is enough. N nodes stand F failures when N is at least
  2F + 1, and with F + 1 down they wait, safely.
broken_by: [small-quorum]
