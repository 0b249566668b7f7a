# yaml-language-server: $schema=../schema.json
version: 1
title: Shortest counterexample to R1 (promise kept) with accept-below-promise
variant: accept-below-promise
breaks: R1
manual: true
predict: The shortest counterexample with 3 nodes, 1 proposing, 1 value, 2 ballots, 0 crashes. Which
  step goes wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
- deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
- fire: {node: n1, timer: patience}
- fire: {node: n1, timer: retry}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 2.n1}
- deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n2
    event: accept_received
    source: n1
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
