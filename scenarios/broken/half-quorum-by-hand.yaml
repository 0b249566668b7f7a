# yaml-language-server: $schema=../schema.json
version: 1
title: Half is taken for a quorum, message by message
variant: half-quorum
breaks: R4
manual: true
predict: >-
  Four nodes, and two of them count as a quorum. n1 calls apple chosen on the
  word of n1 and n2. n4 wants pear, and hears from n3 and itself. Can it learn
  of apple?
nodes: 4
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 calls apple chosen, on the word of itself and n2.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - say: n4 wants pear. It hears from the other half, which knows nothing of apple.
    propose: {name: pear, at: n4, value: pear}
  - deliver: {kind: prepare, from: n4, to: n3, ballot: 1.n4}
  - deliver: {kind: prepare, from: n4, to: n4, ballot: 1.n4}
  - deliver: {kind: promise, from: n3, to: n4, ballot: 1.n4, accepted: none}
  - deliver: {kind: promise, from: n4, to: n4, ballot: 1.n4, accepted: none}
  - deliver: {kind: accept, from: n4, to: n3, ballot: 1.n4, value: pear}
  - deliver: {kind: accept, from: n4, to: n4, ballot: 1.n4, value: pear}
  - deliver: {kind: accepted, from: n3, to: n4, ballot: 1.n4, value: pear}
  - deliver: {kind: accepted, from: n4, to: n4, ballot: 1.n4, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: one half accepted apple, and the other promised without a report and accepted pear
    lines:
      - {event: accepted_sent, value: apple, count: 2, each: node}
      - {event: promise_received, node: n4, count: 2, each: source}
      - {event: accepted_sent, value: pear, count: 2, each: node}
notice: >-
  No acceptor did anything wrong. Two halves of four need not meet, so what one
  has accepted the other need not know.
