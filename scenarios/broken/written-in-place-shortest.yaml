# yaml-language-server: $schema=../schema.json
version: 1
title: Shortest counterexample to R6 (durable before reply) with written-in-place
variant: written-in-place
breaks: R6
manual: true
predict: The shortest counterexample with 3 nodes, 1 proposing, 1 value, 1 ballot, 1 crash, 1 disk 
  fault. Which step goes wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
- deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
- disk_fault: {node: n2, fault: tear}
- failpoint: {node: n2, point: before_sync, kind: accept, power: true}
- deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
- exits: n2
- start: n2
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n2
    event: node_started
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
