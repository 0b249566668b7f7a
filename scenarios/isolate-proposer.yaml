# yaml-language-server: $schema=schema.json
version: 1
title: The proposer is cut off, another one decides
predict: >-
  n1 can reach nobody but itself when a client asks it for apple. n2 gets pear
  chosen meanwhile. What is n1's client told once n1 is back, and when?
nodes: 5
instances: [fruit]
settings: {backoff_most_ms: 300}
steps:
  - say: n1 is cut from all others.
    isolate: n1
  - say: A client asks n1 for apple.
    propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: timeout_fired, node: n1, timer: patience, have: [[n1]]}
  - say: n2 wants pear, and has four of five.
    propose: {name: pear, at: n2, value: pear}
  - learned: {by: [n2, n3, n4, n5], value: pear}
  - say: n1's links come back.
    heal: isolate
  - await: apple
  - learned: {by: all, value: pear}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n2's client is told that its value, pear, is chosen
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - learned: {by: all, value: pear}
must_happen:
  - fact: n1 had its own promise only, and needed three
    lines:
      - {event: fault_applied, fault: isolate}
      - {event: timeout_fired, node: n1, timer: patience, phase: preparing, have: [[n1]], quorum: 3}
  - fact: pear was learned elsewhere while n1 learned nothing
    lines:
      - {event: fault_applied, fault: isolate}
      - {event: value_learned, node: n2, value: pear}
      - absent: {event: value_learned, node: n1}
      - {event: step_started, say: {contains: come back}}
notice: >-
  n1 cannot tell whether it is alone or everybody else is gone, and need not:
  without a majority it only waits. Its client waits with it, or may ask another
  node.
broken_by: [small-quorum]
