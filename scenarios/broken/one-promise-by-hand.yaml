# yaml-language-server: $schema=../schema.json
version: 1
title: One Promise is not enough
variant: one-promise
breaks: R4
manual: true
predict: >-
  n1 and n2 accept apple, so it is chosen. n3 starts phase 2 after its own
  Promise. Does it find out about apple?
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
  - say: n3 proposes pear, and will send Accept after only its own Promise.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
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
  - fact: n3 proposed pear after apple was chosen
    lines:
      - {event: value_learned, node: n1, value: apple}
      - {event: accept_sent, node: n3, value: pear}
notice: >-
  Every majority includes n1 or n2, and either would have reported apple. A
  single acceptor may have missed the chosen value.
