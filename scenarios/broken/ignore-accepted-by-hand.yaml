# yaml-language-server: $schema=../schema.json
version: 1
title: A proposer that does not listen, message by message
variant: ignore-accepted
breaks: R4
manual: true
predict: >-
  apple is chosen by n1 and n2. n3 hears of it from n2, and wants pear. Which
  message could still keep pear from being chosen?
nodes: 3
instances: [fruit]
steps:
  - say: n1 gets apple chosen by itself and n2.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - say: n3 wants pear. n2 reports apple, and n3 pushes pear all the same.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: 1.n1}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: apple was reported to n3, and n3 pushed pear
    lines:
      - {event: promise_received, node: n3, accepted.value: apple}
      - {event: accept_sent, node: n3, value: pear}
notice: >-
  The report was there. A majority of promises is not asked for to gain
  permission: it is asked for to learn what may have been chosen already.
