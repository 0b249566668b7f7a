# yaml-language-server: $schema=../schema.json
version: 1
title: Reports are not votes
variant: most-reported
breaks: R4
manual: true
predict: >-
  Two Promises to n5 report apple from a low ballot, and one reports pear from
  a higher ballot. Which value must n5 propose, and which does this variant
  propose?
nodes: 5
instances: [fruit]
steps:
  - say: n1 proposes apple, but its Accept will reach only n1 and n2.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - say: n3 proposes pear, and n3, n4 and n5 will accept it.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n4, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n5, ballot: 1.n3}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n4, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n5, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n4, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n5, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n4, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n5, to: n3, ballot: 1.n3, value: pear}
  - await: pear
  - say: n5 is asked for kiwi. It will pick apple, which has two reports to pear's one.
    propose: {name: kiwi, at: n5, value: kiwi}
  - deliver: {kind: prepare, from: n5, to: n1, ballot: 1.n5}
  - deliver: {kind: prepare, from: n5, to: n2, ballot: 1.n5}
  - deliver: {kind: prepare, from: n5, to: n5, ballot: 1.n5}
  - deliver: {kind: promise, from: n1, to: n5, ballot: 1.n5, accepted: 1.n1}
  - deliver: {kind: promise, from: n2, to: n5, ballot: 1.n5, accepted: 1.n1}
  - deliver: {kind: promise, from: n5, to: n5, ballot: 1.n5, accepted: 1.n3}
  - deliver: {kind: accept, from: n5, to: n1, ballot: 1.n5, value: apple}
  - deliver: {kind: accept, from: n5, to: n2, ballot: 1.n5, value: apple}
  - deliver: {kind: accept, from: n5, to: n5, ballot: 1.n5, value: apple}
  - deliver: {kind: accepted, from: n1, to: n5, ballot: 1.n5, value: apple}
  - deliver: {kind: accepted, from: n2, to: n5, ballot: 1.n5, value: apple}
  - deliver: {kind: accepted, from: n5, to: n5, ballot: 1.n5, value: apple}
  - await: kiwi
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: one client is told that pear is chosen
  - answer: {of: kiwi, outcome: ok, value: apple, yours: false}
    fact: another client is told that apple is chosen
must_happen:
  - fact: both values were reported to n5, and it proposed the one with the lower ballot
    lines:
      - {event: promise_received, node: n5, accepted.value: apple, accepted.ballot: $low}
      - {event: promise_received, node: n5, accepted.value: pear, accepted.ballot: {above: $low}}
      - {event: accept_sent, node: n5, value: apple}
notice: >-
  Two majorities may share only one acceptor, so a chosen value may be reported
  only once. The highest ballot identifies it, and the number of reports does
  not.
