# yaml-language-server: $schema=../schema.json
version: 1
title: An empty disk is taken for a new one
variant: disk-reformatted
breaks: R6
manual: true
predict: >-
  apple is chosen by n1 and n2. n2's disk is lost, and n2 starts as if it had
  never promised anything. Is two of three still a majority?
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
  - say: n2 is killed, its disk is lost, and it starts as new.
    kill: n2
  - disk_fault: {node: n2, fault: lose}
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
  - fact: n2 came back without a word of what it had accepted
    lines:
      - {event: accepted_sent, node: n2, value: apple}
      - {event: fault_applied, fault: disk_fault, targets: [[n2]]}
      - {event: node_started, node: n2}
      - {event: promise_sent, node: n2, to: n3, accepted: null}
notice: >-
  An acceptor is its disk. One that lost it is a new acceptor under an old name,
  and the majorities of before and after need not meet in it. So a correct node
  never makes a state of its own: it refuses to start.
