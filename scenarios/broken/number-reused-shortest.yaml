# yaml-language-server: $schema=../schema.json
version: 1
title: The shortest way to break R3 with number-reused
variant: number-reused
breaks: R3
manual: true
predict: The shortest way that there is within 3 nodes, 1 proposing, 1 value, 2 ballots, 1 crash. 
  Where does it go wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- failpoint: {node: n1, point: between_sends, kind: prepare}
- propose: {name: wish1, at: n1, value: apple}
- exits: n1
- start: n1
- propose: {name: wish2, at: n1, value: apple}
expectations: []
must_happen:
- fact: the schedule came to its last step
  lines:
  - node: n1
    event: propose_received
    count: 2
notice: 'Every step is needed: no schedule within these bounds gets there with fewer.'
