# yaml-language-server: $schema=../schema.json
version: 1
title: Half of the nodes are not a quorum
variant: half-quorum
breaks: R4
manual: true
predict: >-
  There are four nodes, and this variant counts two as a quorum. n1 treats
  apple as chosen after n1 and n2 accept it. n4 proposes pear and gets Promises
  from n3 and n4. Can it find out about apple?
nodes: 4
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 proposes apple, and will treat it as chosen with two votes of four.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - say: n4 proposes pear to the other half, which has not seen apple.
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
    fact: another client is told that pear is chosen
must_happen:
  - fact: one half accepted apple, and the other half reported nothing and accepted pear
    lines:
      - {event: accepted_sent, value: apple, count: 2, each: node}
      - {event: promise_received, node: n4, count: 2, each: source}
      - {event: accepted_sent, value: pear, count: 2, each: node}
notice: >-
  No acceptor did anything wrong. Two halves need not overlap, so one half may
  never find out what the other has accepted.
