# yaml-language-server: $schema=../schema.json
version: 1
title: Shortest counterexample to R6 (durable before reply) with sync-lies
variant: sync-lies
breaks: R6
manual: true
predict: The shortest counterexample with 3 nodes, 1 proposing, 1 value, 1 ballot, 0 crashes. Which 
  step goes wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- power_loss: n2
- start: n2
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n2
    event: prepare_received
    source: n1
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
