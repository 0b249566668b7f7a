version: 1
title: A Multi-Paxos sandbox of 3 nodes
release: "3.0.0"
world: sim
seed: 7
nodes: 3
protocol: multi
steps:
  - wait: {event: gate_changed, node: n3, incarnation: 1, seq: 10}
    limit_s: 600
  - put: {key: fruit, value: apple, at: n1, name: apple, background: true}
  - wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 45}
    limit_s: 600
  - cas: {key: fruit, expected: apple, value: pear, at: n3, background: true}
  - wait: {event: multi_timer_fired, node: n3, incarnation: 1, seq: 32}
    limit_s: 600
  - retry: {of: apple, at: n2, background: true}
  - wait: {event: command_completed, node: orchestrator, incarnation: 1, seq: 7}
    limit_s: 600
  - workload: {clients: 2, operations: 4, background: true}
  - wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 61}
    limit_s: 600
  - delete: {key: fruit, at: n1, background: true}
  - wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 156}
    limit_s: 600
  - get: {key: fruit, at: n2, background: true}
  - wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 80}
    limit_s: 600
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
