# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: A chosen round, and deliveries without a ballot
nodes: 3
manual: true
steps:
- next_round: {node: n1, round: 5, instance: fruit}
- propose: {at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: [n3, n2]}
- deliver: {kind: promise, from: n2, to: n1}
expectations: []
must_happen:
- fact: n1 used round 5
  lines:
    event: promise_received
    ballot: 5.n1
notice: A proposer may skip rounds.
