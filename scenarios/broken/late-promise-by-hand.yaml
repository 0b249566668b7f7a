# yaml-language-server: $schema=../schema.json
version: 1
title: A ballot's value must never change
variant: late-promise
breaks: R3
manual: true
predict: >-
  n3 has sent Accept for pear, and a majority has accepted it. Then a late
  Promise reports apple. What must n3 do with that report?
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
  - say: n3 proposes pear. n1's Promise will arrive only after pear is chosen.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n1, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - say: The late Promise will report apple, and n3 will propose it in the same ballot.
    deliver: {kind: promise, from: n1, to: n3, ballot: 1.n3, accepted: 1.n1}
  - deliver: {kind: accept, from: n3, to: n1, ballot: 1.n3, value: apple}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: apple}
  - deliver: {kind: accepted, from: n1, to: n3, ballot: 1.n3, value: apple}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: apple}
  - await: pear
expectations:
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: one client gets the reply that apple is chosen
must_happen:
  - fact: n3 proposed two values in one ballot
    lines:
      - {event: accept_sent, node: n3, ballot: 1.n3, value: pear}
      - {event: accept_sent, node: n3, ballot: 1.n3, value: apple}
notice: >-
  The first two Promises already showed that no lower ballot can choose a
  value. n3 must ignore the late one, because pear may be chosen at any time
  after the Accepts are sent.
