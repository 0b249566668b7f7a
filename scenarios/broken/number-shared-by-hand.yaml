# yaml-language-server: $schema=../schema.json
version: 1
title: Two proposers must not share a ballot
variant: number-shared
breaks: R3
manual: true
predict: >-
  n1 and n3 use the same ballot, and both get Promises from a majority. Which
  of their Accepts does n2 reject?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, and n1 and n2 will promise ballot 1.n1.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - say: n3 proposes pear with the same ballot, and n2 and n3 will promise it.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n1, accepted: none}
  - say: Next, n1 and n2 will accept apple.
    deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n2 and n3 will accept pear, because its ballot is not below their promises.
    deliver: {kind: accept, from: n3, to: n2, ballot: 1.n1, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n1, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n1, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n1, value: pear}
  - await: pear
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client gets the reply that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client gets the reply that pear is chosen
must_happen:
  - fact: n2 accepted two values in one ballot
    lines:
      - {event: accepted_sent, node: n2, ballot: 1.n1, value: apple}
      - {event: accepted_sent, node: n2, ballot: 1.n1, value: pear}
notice: >-
  A promise excludes only lower ballots, so n2 rejects neither Accept. The
  node's ID in each ballot keeps the ballots of different proposers apart.
