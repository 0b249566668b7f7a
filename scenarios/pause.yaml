# yaml-language-server: $schema=schema.json
version: 1
title: Promises make a paused proposer's Accepts harmless
predict: >-
  n1 completes phase 1 and sends Accepts for apple. It is paused while they are
  in flight, and n5 gets pear chosen. Then n1 resumes, and its old Accepts
  arrive. What do the acceptors do with them?
nodes: 5
instances: [fruit]
settings:
  # n1 does not time out, so it still uses its old ballot when it resumes.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 proposes apple, but its Accepts will be held back.
    hold: {name: accepts, from: n1, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
  - say: n1's later messages, and Learn messages to n1, are held back too.
    hold: {name: later, from: n1}
  - hold: {name: news, to: n1, kinds: learn}
  - say: "n1 is paused: its process is alive, but does not run."
    pause: n1
  - say: n5 proposes pear.
    propose: {name: pear, at: n5, value: pear}
  - learned: {by: [n2, n3, n4, n5], value: pear}
  - say: n1 resumes.
    resume: n1
  - say: One stale Accept is released to n2.
    release: {name: accepts, first: 1, to: n2}
  - wait: {event: nack_received, node: n1, source: n2}
  - say: The other stale Accepts are released. n1's later messages will follow.
    release: {name: accepts}
  - wait: {event: nack_received, node: n1, hopeless: true}
  - release: {name: later}
  - release: {name: news}
  - await: apple
  - learned: {by: all, value: pear}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n5's client is told that its value, pear, is chosen
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - learned: {by: all, value: pear}
must_happen:
  - fact: n1's process was paused and resumed without a restart
    lines:
      - {event: fault_applied, fault: pause, targets: [[n1]]}
      - absent: {event: node_started, node: n1}
      - {event: fault_undone, fault: pause}
  - fact: pear was learned while n1 was paused
    lines:
      - {event: fault_applied, fault: pause}
      - {event: value_learned, node: n5, value: pear, ballot: $rival}
      - {event: fault_undone, fault: pause}
  - fact: n2 rejected the first stale Accept because of n5's ballot, before any other arrived
    lines:
      - {event: value_learned, node: n5, value: pear, ballot: $rival}
      - {event: fault_undone, fault: pause}
      - {event: message_released, node: n1, kind: accept, to: n2}
      - absent: {event: message_released, node: n1, kind: accept}
      - {event: nack_sent, node: n2, to: n1, promised: $rival, request: accept}
      - {event: message_released, node: n1, kind: accept, to: n3}
show:
  - {event: fault_applied, fault: pause}
  - {event: propose_answered, node: n5, value: pear}
  - {event: fault_undone, fault: pause}
  - {event: nack_received, node: n1, source: n2}
notice: >-
  A pause is not a crash: n1 lost no state, and learned nothing. No timeout at
  n1 could have stopped the messages that it had already sent. The acceptors'
  promises make those messages harmless, whenever they arrive.
broken_by: [accept-below-promise]
