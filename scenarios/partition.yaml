# yaml-language-server: $schema=schema.json
version: 1
title: Three nodes here, two there; both sides propose
predict: >-
  The links between n1, n2, n3 and n4, n5 are cut. n1 wants apple, n5 wants
  pear. Who is answered, and what does the smaller side lose?
nodes: 5
instances: [fruit]
settings: {backoff_most_ms: 300}
steps:
  - say: The network is cut in two.
    partition: [[n1, n2, n3], [n4, n5]]
  - say: On the smaller side n5 wants pear.
    propose: {name: pear, at: n5, value: pear, background: true}
  - say: On the larger side n1 wants apple.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3], value: apple}
  - say: n5 lacks a quorum, tries again, and lacks it again.
    wait: {event: timeout_fired, node: n5, timer: patience, have: [[n4, n5]], count: 2}
  - say: The network heals.
    heal: partition
  - await: pear
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client of the larger side is told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: after the heal the client of the smaller side is told of apple, and that its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: every probe across the cut failed before the cut was claimed
    lines:
      - {event: fault_applied, fault: partition, evidence: {contains: probes}}
  - fact: apple was learned while the smaller side learned nothing
    lines:
      - {event: fault_applied, fault: partition}
      - {event: value_learned, node: n1, value: apple}
      - absent: {event: value_learned, node: [n4, n5]}
      - {event: step_started, say: {contains: heals}}
  - fact: n5 had two promises where it needed three
    lines:
      - {event: fault_applied, fault: partition}
      - {event: timeout_fired, node: n5, timer: patience, phase: preparing, quorum: 3}
      - {event: step_started, say: {contains: heals}}
  - fact: the smaller side learned after the heal
    lines:
      - {event: step_started, say: {contains: heals}}
      - {event: value_learned, node: [n4, n5], value: apple, count: 2, each: node}
notice: >-
  Of two sides at most one has a majority, so at most one can choose. The other
  can only wait: it promised numbers, lost nothing, and learned when the links
  came back.
broken_by: [small-quorum]
