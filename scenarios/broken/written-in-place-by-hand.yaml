# yaml-language-server: $schema=../schema.json
version: 1
title: A write must not destroy the previous state
variant: written-in-place
breaks: R6
manual: true
predict: >-
  n1 and n2 accept apple, so it is chosen. n2 truncates its file to write a new
  promise, and loses power. What is left on its disk?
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
  - say: n3 proposes pear. n2 will lose power while it writes its promise.
    propose: {name: pear, at: n3, value: pear}
  - disk_fault: {node: n2, fault: tear}
  - failpoint: {node: n2, point: before_sync, kind: prepare, power: true}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - exits: n2
  - start: n2
  - say: n3 will retry, and n2 will report no accepted value.
    fire: {node: n3, timer: patience}
  - fire: {node: n3, timer: retry}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 2.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 2.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 2.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 2.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 2.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 2.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 2.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 2.n3, value: pear}
  - await: pear
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client gets the reply that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client gets the reply that pear is chosen
must_happen:
  - fact: n2 restarted and did not report the value that it had accepted
    lines:
      - {event: accepted_sent, node: n2, value: apple}
      - {event: node_started, node: n2}
      - {event: promise_sent, node: n2, to: n3, accepted: null}
notice: >-
  Losing the new promise is harmless, because n2 had not replied yet. But the
  truncation also erased apple. A correct node appends, so a torn write loses
  only records that were not synced.
