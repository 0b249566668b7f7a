# yaml-language-server: $schema=../schema.json
version: 1
title: The shortest way to break R4 with one-promise
variant: one-promise
breaks: R4
manual: true
predict: The shortest way that there is within 3 nodes, 1 proposing, 1 value, 1 ballot, 0 crashes. 
  Where does it go wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
expectations: []
must_happen:
- fact: the schedule came to its last step
  lines:
  - node: n1
    event: promise_received
    source: n2
notice: 'Every step is needed: no schedule within these bounds gets there with fewer.'
