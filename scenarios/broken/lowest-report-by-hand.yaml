# yaml-language-server: $schema=../schema.json
version: 1
title: Of two reports, the lower one is taken
variant: lowest-report
breaks: R4
manual: true
predict: >-
  n1 has accepted apple at a low number; pear was chosen at a higher one. n3
  hears of both. Which must it push, and which does this one push?
nodes: 3
instances: [fruit]
steps:
  - say: n1's Accept of apple reaches n1 alone.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n2 gets pear chosen by itself and n3.
    propose: {name: pear, at: n2, value: pear}
  - deliver: {kind: prepare, from: n2, to: n2, ballot: 1.n2}
  - deliver: {kind: prepare, from: n2, to: n3, ballot: 1.n2}
  - deliver: {kind: promise, from: n2, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: promise, from: n3, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: accept, from: n2, to: n2, ballot: 1.n2, value: pear}
  - deliver: {kind: accept, from: n2, to: n3, ballot: 1.n2, value: pear}
  - deliver: {kind: accepted, from: n2, to: n2, ballot: 1.n2, value: pear}
  - deliver: {kind: accepted, from: n3, to: n2, ballot: 1.n2, value: pear}
  - await: pear
  - say: n3 wants kiwi, hears of apple from n1 and of pear from n2, and pushes apple.
    propose: {name: kiwi, at: n3, value: kiwi}
  - deliver: {kind: prepare, from: n3, to: n1, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: promise, from: n1, to: n3, ballot: 1.n3, accepted: 1.n1}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: 1.n2}
  - deliver: {kind: accept, from: n3, to: n1, ballot: 1.n3, value: apple}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: apple}
  - deliver: {kind: accepted, from: n1, to: n3, ballot: 1.n3, value: apple}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: apple}
  - await: kiwi
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: one client is told that pear is chosen
  - answer: {of: kiwi, outcome: ok, value: apple, yours: false}
    fact: another client is told that apple is
must_happen:
  - fact: both were reported to n3, and it pushed the lower one
    lines:
      - {event: promise_received, node: n3, accepted.value: apple, accepted.ballot: $low}
      - {event: promise_received, node: n3, accepted.value: pear, accepted.ballot: {above: $low}}
      - {event: accept_sent, node: n3, value: apple}
notice: >-
  Only the highest report can be of a chosen value: whoever pushed it had asked a
  majority before, and knew of all that may have been chosen below. With two
  ballots there is nothing to confuse, and this one looks right.
