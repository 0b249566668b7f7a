# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Every form of a change of the voters
world: local
nodes: 3
settings: {election_timeout_ms: 5000}
steps:
- put: {key: fruit, value: apple, at: n1}
- remove: n3
- replace: n3
- add: [n3]
- remove: {nodes: [n2, n3], name: shrink, background: true}
- await: [shrink]
- add: {nodes: n2, timeout_ms: 60000}
- applied: {}
- add: {nodes: [n3], at: [n1]}
- wait: {event: epoch_started, node: n1, epoch: 6}
- isolate: n3
  name: alone
- get: {name: read, key: fruit, at: n1}
- heal: [alone]
- applied: {}
expectations:
- answer:
    of: read
    value: apple
must_happen:
- fact: n3 was replaced while it was a spare
  lines:
  - event: epoch_started
    node: n1
    voters:
      contains: n2
  - event: replacement_finished
    of: n3
    spare: true
notice: The write outlasts five changes and a replacement.
