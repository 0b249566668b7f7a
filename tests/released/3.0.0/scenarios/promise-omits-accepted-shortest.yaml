# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Shortest counterexample to R2 (honest promise) with promise-omits-accepted
variant: promise-omits-accepted
breaks: R2
manual: true
predict: The shortest counterexample with 3 nodes, 1 proposing, 1 value, 1 ballot, 0 crashes, whole 
  steps. Which step goes wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
- deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
- deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n1
    event: prepare_received
    source: n1
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
