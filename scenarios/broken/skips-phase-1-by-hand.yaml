# yaml-language-server: $schema=../schema.json
version: 1
title: A proposer that does not ask first, message by message
variant: skips-phase-1
breaks: R4
manual: true
predict: >-
  Nobody asks for promises here: a proposer sends its Accepts at once. apple is
  chosen by n1 and n2. Then n3 wants pear. Who tells it of apple?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 asks for acceptance at once, and gets apple chosen by itself and n2.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - say: n3 wants pear. It has asked nobody what was accepted before.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: n2 had accepted apple, and n3 asked it to accept pear without asking what it knew
    lines:
      - {event: accepted_sent, node: n2, value: apple}
      - {event: accept_sent, node: n3, to: n2, value: pear}
notice: >-
  n2 knew, and nobody asked. Two messages fewer, and two clients were told two
  values.
