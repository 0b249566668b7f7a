# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Shortest counterexample to agreement
breaks: agreement
manual: true
predict: The shortest counterexample with 3 nodes, 2 proposing, 2 values, 2 ballots, 0 crashes, 
  quorums of 2 and 1, whole steps, without dead messages. Which step goes wrong?
nodes: 3
quorums:
- 2
- 1
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
- deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
- deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: apple}
- propose: {name: wish2, at: n2, value: pear}
- deliver: {kind: prepare, from: n2, to: n2, ballot: 1.n2}
- deliver: {kind: promise, from: n2, to: n2, ballot: 1.n2, accepted: none}
- deliver: {kind: prepare, from: n2, to: n1, ballot: 1.n2}
- deliver: {kind: promise, from: n1, to: n2, ballot: 1.n2, accepted: none}
- deliver: {kind: accept, from: n2, to: n3, ballot: 1.n2, value: pear}
expectations: []
must_happen:
- fact: the run reached its last step
  lines:
  - node: n3
    event: accept_received
    source: n2
notice: 'Every step is needed: no shorter counterexample exists within these bounds.'
