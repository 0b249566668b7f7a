# yaml-language-server: $schema=../schema.json
version: 1
title: A sync that reports success and does nothing
variant: sync-lies
breaks: R6
manual: true
predict: >-
  apple is chosen by n1 and n2, and nobody's sync has brought anything to a disk.
  n1 is killed and comes back; n2 loses power and comes back. Which of the two
  still knows what it has accepted?
nodes: 3
instances: [fruit]
steps:
  - say: n1 gets apple chosen by itself and n2.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n1 is killed, and comes back with all that it wrote.
    kill: n1
  - start: n1
  - say: n2 loses power, and comes back.
    power_loss: n2
  - start: n2
  - say: n3 wants pear, and n2 has nothing to report.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - await: pear
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: the kill lost nothing
    lines:
      - {event: fault_applied, fault: kill, targets: [[n1]]}
      - {event: state_recovered, node: n1, accepted.value: apple}
  - fact: the power loss took what n2 had called durable
    lines:
      - {event: state_persisted, node: n2, accepted.value: apple}
      - {event: power_lost, node: n2}
      - absent: {event: state_recovered, node: n2}
      - {event: promise_sent, node: n2, to: n3, accepted: null}
notice: >-
  A test that kills processes never finds this one: the page cache outlives them
  all. Only where the unsynced bytes really go does the lie come out.
