# yaml-language-server: $schema=schema.json
version: 1
title: Five nodes tolerate two crashes
predict: >-
  n4 and n5 are killed, and n1 proposes apple. Does the decision take longer?
  What do n4 and n5 know after they restart?
nodes: 5
instances: [fruit]
steps:
  - say: n4 and n5 are killed.
    kill: [n4, n5]
  - say: n1 proposes apple, and three of five nodes are still a majority.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3], value: apple}
    look: apple is on the disks of n1, n2 and n3, while n4 and n5 are down and have nothing of this instance.
  - say: n4 and n5 are restarting, and will catch up.
    start: [n4, n5]
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that its value, apple, is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: apple was learned after n4 and n5 were killed (exit code 137) and before they restarted
    lines:
      - {event: node_exited, exit_code: 137, of: [n4, n5], count: 2, each: of}
      - {event: value_learned, node: n1, value: apple}
      - {event: node_started, node: [n4, n5], count: 2, each: node}
  - fact: n4 learned apple after its restart, although it took no part in the instance
    lines:
      - {event: node_started, node: n4}
      - {event: value_learned, node: n4, value: apple}
  - fact: n5 also learned apple after its restart
    lines:
      - {event: node_started, node: n5}
      - {event: value_learned, node: n5, value: apple}
show:
  - {event: fault_applied, fault: kill, count: 2}
  - {event: propose_answered, value: apple}
  - {event: learn_received, node: [n4, n5], count: 2, each: node}
notice: >-
  N nodes tolerate F failures if N is at least 2F + 1, so five tolerate two.
  The remaining three are a majority like any other, and every later majority
  includes at least one of them.
broken_by: [small-quorum]
