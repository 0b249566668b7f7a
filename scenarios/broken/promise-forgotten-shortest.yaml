# yaml-language-server: $schema=../schema.json
version: 1
title: Shortest counterexample to R6 (durable before reply) with promise-forgotten
variant: promise-forgotten
breaks: R6
manual: true
predict: The shortest counterexample with 3 nodes, 1 proposing, 1 value, 1 ballot, 1 crash. Which 
  step goes wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- failpoint: {node: n2, point: after_sync, kind: prepare}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- exits: n2
- start: n2
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n2
    event: node_started
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
