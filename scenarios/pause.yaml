# yaml-language-server: $schema=schema.json
version: 1
title: A proposer sleeps through a decision and wakes with stale Accepts
predict: >-
  n1 has its promises and has sent its Accepts of apple, which are still on
  their way, when it is paused. n5 gets pear chosen. n1 wakes, and its old
  Accepts arrive. What becomes of them?
nodes: 5
instances: [fruit]
settings:
  # n1 does not give up its ballot when it wakes: it has noticed nothing.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: The gate holds n1's Accepts.
    hold: {name: accepts, from: n1, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
  - say: It holds everything that n1 sends after them, and what n1 could learn, too.
    hold: {name: later, from: n1}
  - hold: {name: news, to: n1, kinds: learn}
  - say: n1 is paused. It is not dead, and does not know that time goes by.
    pause: n1
  - say: n5 wants pear.
    propose: {name: pear, at: n5, value: pear}
  - learned: {by: [n2, n3, n4, n5], value: pear}
  - say: n1 wakes.
    resume: n1
  - say: One stale Accept arrives, at n2.
    release: {name: accepts, first: 1, to: n2}
  - wait: {event: nack_received, node: n1, source: n2}
  - say: The others arrive, and all that n1 sent after them.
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
  - fact: n1's process was stopped and then ran on in the same incarnation
    lines:
      - {event: fault_applied, fault: pause, targets: [[n1]]}
      - absent: {event: node_started, node: n1}
      - {event: fault_undone, fault: pause}
  - fact: pear was learned while n1 was paused
    lines:
      - {event: fault_applied, fault: pause}
      - {event: value_learned, node: n5, value: pear, ballot: $rival}
      - {event: fault_undone, fault: pause}
  - fact: the first stale Accept was refused for the rival's ballot, before any other arrived
    lines:
      - {event: value_learned, node: n5, value: pear, ballot: $rival}
      - {event: fault_undone, fault: pause}
      - {event: message_released, node: n1, kind: accept, to: n2}
      - absent: {event: message_released, node: n1, kind: accept}
      - {event: nack_sent, node: n2, to: n1, promised: $rival, request: accept}
      - {event: message_released, node: n1, kind: accept, to: n3}
notice: >-
  A pause is no crash: n1 lost nothing and learned nothing. No clock and no
  lease could have told it to be silent. The acceptors' promises make its old
  messages harmless, whenever they arrive.
broken_by: [accept-below-promise]
