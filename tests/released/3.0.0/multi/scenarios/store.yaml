# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Every request, a checkpoint and a restart
nodes: 3
settings: {checkpoint_slot_count: 4, election_timeout_ms: 5000}
steps:
- say: n1 becomes the leader.
  put: {key: fruit, value: apple, at: n1, name: apple}
- cas: {name: swap, key: fruit, expected: apple, value: pear, at: n2}
- cas: {name: taken, key: fruit, expected: null, value: plum, at: n1}
- retry: {name: again, of: apple, at: n3}
- delete: {name: missing, key: nut, at: n1}
- applied: {}
- kill: n3
- start: n3
- get: {name: read, key: fruit, at: n1, timeout_ms: 60000}
- applied: {by: [n3]}
  limit_s: 60
expectations:
- answer:
    of: swap
    swapped: true
    value: apple
    revision: 3
- answer:
    of: taken
    swapped: false
  fact: the key already exists
- answer:
    of: missing
    found: false
- answer:
    of: read
    outcome:
    - ok
    value: pear
must_happen:
- fact: n1 compacted
  lines:
    event: checkpoint_persisted
    node: n1
notice: The retry does not bring apple back.
