# yaml-language-server: $schema=schema.json
version: 1
title: In a partition, only the majority side can choose
predict: >-
  A partition separates n1, n2 and n3 from n4 and n5. n1 proposes apple, and n5
  proposes pear. Which client gets a reply, and what does the minority side
  lose?
nodes: 5
instances: [fruit]
settings: {backoff_most_ms: 300}
steps:
  - say: A partition separates n1, n2 and n3 from n4 and n5.
    partition: [[n1, n2, n3], [n4, n5]]
  - say: On the minority side, a client asks n5 to propose pear.
    propose: {name: pear, at: n5, value: pear, background: true}
  - say: On the majority side, a client asks n1 to propose apple.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3], value: apple}
  - say: n1's client has its reply. n5 keeps trying, but cannot reach a majority.
    wait: {event: timeout_fired, node: n5, timer: patience, have: [[n4, n5]], count: 2}
    look: n1, n2 and n3 have accepted apple, while n4 and n5 have only promised n5's ballots.
  - say: The partition heals.
    heal: partition
  - await: pear
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client on the majority side is told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: after the partition heals, n5's client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: "the partition was verified: every probe across it failed"
    lines:
      - {event: fault_applied, fault: partition, evidence: {contains: probes}}
  - fact: the majority side learned apple while the minority side learned nothing
    lines:
      - {event: fault_applied, fault: partition}
      - {event: value_learned, node: n1, value: apple}
      - absent: {event: value_learned, node: [n4, n5]}
      - {event: step_started, say: {contains: heals}}
  - fact: n5 had two Promises and needed three
    lines:
      - {event: fault_applied, fault: partition}
      - {event: timeout_fired, node: n5, timer: patience, phase: preparing, quorum: 3}
      - {event: step_started, say: {contains: heals}}
  - fact: the minority side learned apple after the partition healed
    lines:
      - {event: step_started, say: {contains: heals}}
      - {event: value_learned, node: [n4, n5], value: apple, count: 2, each: node}
show:
  - {event: fault_applied, fault: partition}
  - {event: propose_answered, node: n1, value: apple}
  - {event: timeout_fired, node: n5, timer: patience, count: 2}
  - {event: fault_undone, fault: partition}
  - {event: propose_answered, node: n5, value: apple}
notice: >-
  At most one side of a partition has a majority, so at most one side can
  complete a new ballot. Here the minority side can only wait. It loses nothing,
  and learns the chosen value when the partition heals.
broken_by: [small-quorum]
