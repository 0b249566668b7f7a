# yaml-language-server: $schema=../schema.json
version: 1
title: A simpler protocol than Paxos
variant: skips-phase-1
breaks: R4
manual: true
predict: >-
  In this variant, a proposer sends Accepts without a Prepare. n1, n2 and n3
  accept apple. Then n5's Accept for pear reaches n3, n4 and n5. The two
  majorities share n3. Does that keep pear from being chosen?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: One client asks n1 to propose apple. Another will ask n5 for pear.
    propose: {name: apple, at: n1, value: apple}
  - propose: {name: pear, at: n5, value: pear}
  - say: n3 accepts apple before any other node, and then it crashes.
    deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: apple}
  - kill: n3
  - say: n3 restarts. n1 and n2 will accept apple too, which makes a majority.
    start: n3
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n3, to: n1, ballot: 1.n1, value: apple}
  - say: Next, n5's Accept for pear will reach n5, n4 and n3.
    deliver: {kind: accept, from: n5, to: n5, ballot: 1.n5, value: pear}
  - deliver: {kind: accept, from: n5, to: n4, ballot: 1.n5, value: pear}
  - deliver: {kind: accepted, from: n5, to: n5, ballot: 1.n5, value: pear}
  - deliver: {kind: accepted, from: n4, to: n5, ballot: 1.n5, value: pear}
  - deliver: {kind: accept, from: n5, to: n3, ballot: 1.n5, value: pear}
  - deliver: {kind: accepted, from: n3, to: n5, ballot: 1.n5, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is chosen
must_happen:
  - fact: n3 accepted apple, and then pear in a higher ballot
    lines:
      - {event: accepted_sent, node: n3, value: apple, ballot: $low}
      - {event: accepted_sent, node: n3, value: pear, ballot: {above: $low}}
notice: >-
  n3 belonged to both majorities and had accepted apple, but n5 never asked it.
  Phase 1 is that question: Prepare makes a majority report what it has
  accepted before the proposer picks a value.
