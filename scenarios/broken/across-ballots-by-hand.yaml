# yaml-language-server: $schema=../schema.json
version: 1
title: A majority must accept in the same ballot
variant: across-ballots
breaks: R5
manual: true
predict: >-
  n1 accepts apple in one ballot, and n3 accepts apple in another. That is two
  of three acceptors. Can pear still be chosen?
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
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n2 proposes pear, but its Accept will reach only n2.
    propose: {name: pear, at: n2, value: pear}
  - deliver: {kind: prepare, from: n2, to: n2, ballot: 1.n2}
  - deliver: {kind: prepare, from: n2, to: n3, ballot: 1.n2}
  - deliver: {kind: promise, from: n2, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: promise, from: n3, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: accept, from: n2, to: n2, ballot: 1.n2, value: pear}
  - say: Only n3 will accept n1's retry, but n1 will add up both ballots.
    fire: {node: n1, timer: patience}
  - fire: {node: n1, timer: retry}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 2.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 2.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 2.n1, accepted: 1.n1}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 2.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n3, ballot: 2.n1, value: apple}
  - deliver: {kind: accepted, from: n3, to: n1, ballot: 2.n1, value: apple}
  - await: apple
  - say: n2 will retry, and the highest report will be pear.
    fire: {node: n2, timer: patience}
  - fire: {node: n2, timer: retry}
  - deliver: {kind: prepare, from: n2, to: n1, ballot: 2.n2}
  - deliver: {kind: prepare, from: n2, to: n2, ballot: 2.n2}
  - deliver: {kind: promise, from: n1, to: n2, ballot: 2.n2, accepted: 1.n1}
  - deliver: {kind: promise, from: n2, to: n2, ballot: 2.n2, accepted: 1.n2}
  - deliver: {kind: accept, from: n2, to: n1, ballot: 2.n2, value: pear}
  - deliver: {kind: accept, from: n2, to: n2, ballot: 2.n2, value: pear}
  - deliver: {kind: accepted, from: n1, to: n2, ballot: 2.n2, value: pear}
  - deliver: {kind: accepted, from: n2, to: n2, ballot: 2.n2, value: pear}
  - await: pear
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client gets the reply that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client gets the reply that pear is chosen
must_happen:
  - fact: n1 and n2 learned different values
    lines:
      - {event: value_learned, node: n1, value: apple}
      - {event: value_learned, node: n2, value: pear}
notice: >-
  No single ballot had a majority for apple, so apple was never chosen. The
  ballot of pear lay between the two ballots of apple, and was the highest that
  n1 and n2 reported.
