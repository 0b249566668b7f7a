# yaml-language-server: $schema=../schema.json
version: 1
title: Shortest counterexample to R3 (one value per ballot) with number-reused
variant: number-reused
breaks: R3
manual: true
predict: The shortest counterexample with 3 nodes, 1 proposing, 1 value, 2 ballots, 1 crash. Which 
  step goes wrong?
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
- fact: the run reached its last step
  lines:
  - node: n1
    event: propose_received
    count: 2
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
