# yaml-language-server: $schema=schema.json
version: 1
title: An isolated proposer waits while others decide
predict: >-
  n1 is isolated from all other nodes when a client asks it to propose apple.
  Meanwhile n2 gets pear chosen. What reply does n1's client get, and when?
nodes: 5
instances: [fruit]
settings: {backoff_most_ms: 300}
steps:
  - say: n1 is isolated from all other nodes.
    isolate: n1
  - say: A client asks n1 to propose apple.
    propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: timeout_fired, node: n1, timer: patience, have: [[n1]]}
  - say: n2 proposes pear, and can reach four of five nodes.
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
  - fact: n1 had only its own Promise, and needed three
    lines:
      - {event: fault_applied, fault: isolate}
      - {event: timeout_fired, node: n1, timer: patience, phase: preparing, have: [[n1]], quorum: 3}
  - fact: n2 learned pear while n1 learned nothing
    lines:
      - {event: fault_applied, fault: isolate}
      - {event: value_learned, node: n2, value: pear}
      - absent: {event: value_learned, node: n1}
      - {event: step_started, say: {contains: come back}}
show:
  - {event: fault_applied, fault: isolate}
  - {event: timeout_fired, node: n1, timer: patience}
  - {event: propose_answered, node: n1, value: pear}
notice: >-
  n1 cannot tell whether it is isolated or all other nodes are down, and it
  does not need to: without a majority it can only wait. Its client can wait
  too, or send the request to another node.
broken_by: [small-quorum]
