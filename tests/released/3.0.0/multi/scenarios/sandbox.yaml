# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: A Multi-Paxos sandbox of 3 nodes
release: 3.0.0
world: sim
seed: 7
nodes: 3
protocol: multi
variant: no-sessions
breaks: L3
steps:
- wait: {event: gate_changed, node: n3, incarnation: 1, seq: 10}
  limit_s: 600
- put: {key: fruit, value: apple, at: n1, name: apple, background: true}
- wait: {event: multi_timer_fired, node: n1, incarnation: 1, seq: 45}
  limit_s: 600
- put: {key: fruit, value: pear, at: n2, background: true}
- wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 32}
  limit_s: 600
- retry: {of: apple, background: true}
- wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 44}
  limit_s: 600
- get: {key: fruit, at: n2, background: true}
- wait: {event: multi_timer_fired, node: n2, incarnation: 1, seq: 56}
  limit_s: 600
expectations: []
must_happen:
- fact: the nodes started
  lines:
    event: gate_changed
notice: With the seed of this file, each command follows the same event as in the sandbox.
