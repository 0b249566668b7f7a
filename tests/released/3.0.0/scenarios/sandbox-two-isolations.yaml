version: 1
title: A sandbox of 5 nodes
world: sim
seed: 5
nodes: 5
instances: [fruit]
steps:
  - wait: {event: gate_changed, node: n5, incarnation: 1, seq: 15}
    limit_s: 600
  - isolate: n4
  - wait: {event: fault_applied, node: orchestrator, incarnation: 1, seq: 2}
    limit_s: 600
  - isolate: n5
    name: isolate-2
  - wait: {event: fault_applied, node: orchestrator, incarnation: 1, seq: 3}
    limit_s: 600
  - propose: {at: n2, value: pear, name: pear, background: true}
  - wait: {event: timeout_fired, node: n2, incarnation: 1, seq: 60}
    limit_s: 600
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
