# yaml-language-server: $schema=../schema.json
version: 1
title: Adopting the lowest reported ballot is unsafe
variant: lowest-report
breaks: R4
manual: true
predict: >-
  n1 accepted apple in a low ballot, and pear was chosen in a higher one. The
  Promises to n3 report both. Which value must n3 propose, and which does this
  variant propose?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, but its Accept will reach only n1.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n2 proposes pear, and n2 and n3 will accept it.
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
  - say: n3 is asked for kiwi. It will be told of apple and pear, and pick apple.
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
    fact: another client is told that apple is chosen
must_happen:
  - fact: both values were reported to n3, and it proposed the one with the lower ballot
    lines:
      - {event: promise_received, node: n3, accepted.value: apple, accepted.ballot: $low}
      - {event: promise_received, node: n3, accepted.value: pear, accepted.ballot: {above: $low}}
      - {event: accept_sent, node: n3, value: apple}
notice: >-
  If an earlier ballot chose a value, the highest reported ballot carries it,
  because that ballot's proposer had already asked a majority about all lower
  ballots. The bug needs three ballots: with two, at most one value can be
  reported.
