# yaml-language-server: $schema=../schema.json
version: 1
title: Skipping phase 1 lets two values be chosen
variant: skips-phase-1
breaks: R4
manual: true
predict: >-
  In this variant, a proposer sends Accepts without a Prepare. n1 and n2 accept
  apple, so it is chosen. Then n3 proposes pear. How could it find out about
  apple?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 skips phase 1 and proposes apple. n1 and n2 will accept it.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - say: n3 proposes pear without asking what was accepted before.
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
    fact: another client is told that pear is chosen
must_happen:
  - fact: n2 had accepted apple, and n3 sent it an Accept for pear without a Prepare
    lines:
      - {event: accepted_sent, node: n2, value: apple}
      - {event: accept_sent, node: n3, to: n2, value: pear}
notice: >-
  n2 had accepted apple, but no Prepare asked it to report that. Skipping phase
  1 saved one round trip, and two clients were told different values.
