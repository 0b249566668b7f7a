# yaml-language-server: $schema=../schema.json
version: 1
title: A duplicate Accepted is not a second acceptor
variant: accepted-counted-twice
breaks: R5
manual: true
predict: >-
  Only n1 accepts apple, but its Accepted arrives twice. Can another value
  still be chosen?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, but its Accept will reach only n1.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n1 will receive its own Accepted twice, and reply that apple is chosen.
    deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple, again: true}
  - await: apple
  - say: n3 proposes pear, and n2 and n3 will accept it.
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
    fact: one client gets the reply that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client gets the reply that pear is chosen
must_happen:
  - fact: n1 and n3 learned different values
    lines:
      - {event: value_learned, node: n1, value: apple}
      - {event: value_learned, node: n3, value: pear}
notice: >-
  Only pear is chosen, but n1 has learned apple. Messages can be duplicated, so
  a learner must count acceptors and not messages.
