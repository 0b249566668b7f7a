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
  - isolate: n1
  - wait: {event: fault_applied, node: orchestrator, incarnation: 1, seq: 4}
    limit_s: 600
  - put: {key: fruit, value: pear, at: n2, background: true}
  - wait: {event: multi_timer_fired, node: n3, incarnation: 1, seq: 42}
    limit_s: 600
  - heal: all
  - wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 73}
    limit_s: 600
  - get: {key: fruit, at: n2, background: true}
  - wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 97}
    limit_s: 600
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
