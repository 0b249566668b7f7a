# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A steady leader runs phase 1 only once
nodes: 3
# The long timeout keeps a slow machine from causing a second election.
settings: {election_timeout_ms: 120000}
steps:
  - say: The first request will make n1 run phase 1, for all slots at once.
    put: {name: first, key: fruit, value: apple, at: n1}
  - applied: {}
  - say: Later requests need only phase 2. A follower forwards them to the leader.
    get: {name: read, key: fruit, at: n2}
  - applied: {}
expectations:
  - answer: {of: first}
  - answer: {of: read, value: apple}
must_happen:
  - fact: there was only one election
    lines:
      - {event: leader_elected, node: n1, slot: 1}
      - absent: {event: multi_round_persisted}
