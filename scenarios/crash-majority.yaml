# yaml-language-server: $schema=schema.json
version: 1
title: Without a majority, nothing can be chosen
predict: >-
  Three of five nodes are killed, and n1 proposes apple. What can the other two
  do? How many nodes must restart before a value can be chosen?
nodes: 5
instances: [fruit]
settings: {backoff_most_ms: 300}
steps:
  - say: n3, n4 and n5 are killed.
    kill: [n3, n4, n5]
  - say: n1 proposes apple.
    propose: {name: apple, at: n1, value: apple, background: true}
  - say: Without a quorum, n1 will time out and retry with a higher ballot.
    wait: {event: timeout_fired, node: n1, timer: patience, have: [[n1, n2]], count: 2}
  - say: n3 restarts, and three of five nodes are a majority.
    start: n3
  - await: apple
  - say: n4 and n5 are restarting, and will catch up.
    start: [n4, n5]
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that its value, apple, is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: three processes were killed (exit code 137)
    lines:
      - {event: node_exited, exit_code: 137, of: [n3, n4, n5], count: 3, each: of}
  - fact: without a majority, n1 timed out in phase 1 and no node learned a value
    lines:
      - {event: fault_applied, fault: kill}
      - absent: {event: value_learned}
      - {event: timeout_fired, node: n1, timer: patience, phase: preparing, quorum: 3}
      - absent: {event: value_learned}
      - {event: node_started, node: n3}
      - {event: value_learned, node: n1, value: apple}
  - fact: n1 started a higher ballot after one that got no quorum
    lines:
      - {event: prepare_sent, node: n1, ballot: $first}
      - {event: timeout_fired, node: n1, timer: patience, ballot: $first}
      - {event: prepare_sent, node: n1, ballot: {above: $first}}
  - fact: n5 learned apple after its restart
    lines:
      - {event: node_started, node: n5}
      - {event: value_learned, node: n5, value: apple}
show:
  - {event: timeout_fired, node: n1, timer: patience, count: 2}
  - {event: propose_answered, value: apple}
notice: >-
  Two of five nodes cannot choose a value, but they lose nothing: their
  promises stay on disk. One more node is enough. N nodes tolerate F failures
  if N is at least 2F + 1. With more failures they stay safe and wait.
broken_by: [small-quorum]
