# yaml-language-server: $schema=../schema.json
version: 1
title: Skipping a corrupt record loses an acceptance
variant: corrupt-skipped
breaks: R6
manual: true
predict: >-
  n1 and n2 accept apple, so it is chosen. While n2 is down, a byte of its last
  record is corrupted. n2 restarts and skips that record. What does it report
  now?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, and n1 and n2 will accept it.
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
  - say: n2 is killed. Its acceptance will be corrupted, and skipped at restart.
    kill: n2
  - disk_fault: {node: n2, fault: corrupt}
  - start: n2
  - say: n3 proposes pear, and n2 will report no accepted value.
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
    fact: another client is told that pear is chosen
must_happen:
  - fact: n2 restarted with an older state than the one it had synced
    lines:
      - {event: state_persisted, node: n2, accepted.value: apple}
      - {event: fault_applied, fault: disk_fault, targets: [[n2]]}
      - {event: state_recovered, node: n2, promised: 1.n1, accepted: null}
notice: >-
  Skipping an unreadable record looks harmless, but the acceptor then forgets
  what it promised or accepted. A checksum helps only if the node refuses to
  start when the checksum fails.
