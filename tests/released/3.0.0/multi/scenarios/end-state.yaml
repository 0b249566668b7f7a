# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Deliveries to and from several nodes, and the voters at the end
nodes: 3
manual: true
steps:
- put: {key: fruit, value: apple, at: n1, name: apple}
- deliver: {kind: prepare, from: n1, to: [n2, n3]}
- deliver: {kind: promise, from: [n2, n3], to: n1}
expectations:
- voters:
  - n1
  - n2
  - n3
notice: Without a change, all nodes vote.
