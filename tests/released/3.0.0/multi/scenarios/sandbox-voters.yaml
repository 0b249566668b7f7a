version: 1
title: A Multi-Paxos sandbox of 3 nodes
release: "3.0.0"
world: sim
seed: 5
nodes: 3
protocol: multi
steps:
  - wait: {event: gate_changed, node: n3, incarnation: 1, seq: 10}
    limit_s: 600
  - put: {key: fruit, value: apple, at: n1, name: apple, background: true}
  - wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 45}
    limit_s: 600
  - remove: {nodes: [n2, n3], background: true}
  - wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 120}
    limit_s: 600
  - put: {key: fruit, value: pear, at: n2, background: true}
  - wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 147}
    limit_s: 600
  - add: {nodes: [n3], at: [n1], background: true}
  - wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 199}
    limit_s: 600
  - get: {key: fruit, at: n2, background: true}
  - wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 84}
    limit_s: 600
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
