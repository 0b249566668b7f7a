# yaml-language-server: $schema=../schema.json
version: 1
title: A record that does not verify is left out
variant: corrupt-skipped
breaks: R6
manual: true
predict: >-
  apple is chosen by n1 and n2. A byte of n2's last record changes while it is
  down. n2 skips what it cannot read. What does it know then?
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
  - say: n2 is killed, and a byte of its acceptance changes. It starts without that record.
    kill: n2
  - disk_fault: {node: n2, fault: corrupt}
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
  - fact: n2 came back with an older state than it had called durable
    lines:
      - {event: state_persisted, node: n2, accepted.value: apple}
      - {event: fault_applied, fault: disk_fault, targets: [[n2]]}
      - {event: state_recovered, node: n2, promised: 1.n1, accepted: null}
notice: >-
  Going on with what is readable sounds kind, and means going on with less than
  was promised. A checksum helps only where its answer is to refuse.
