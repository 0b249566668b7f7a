# yaml-language-server: $schema=../schema.json
version: 1
title: Shortest counterexample to R3 (one value per ballot) with number-shared
variant: number-shared
breaks: R3
manual: true
predict: The shortest counterexample with 3 nodes, 2 proposing, 1 value, 1 ballot, 0 crashes. Which 
  step goes wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n2, value: apple}
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n2
    event: propose_received
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
