version: 1
title: A Multi-Paxos sandbox of 3 nodes
release: "3.0.0"
world: sim
seed: 7
nodes: 3
protocol: multi
sandbox:
  commands:
    - after: 200000
      do: {put: {key: fruit, value: apple, at: n1, name: apple}}
    - after: 200000
      do: {by_hand: true}
    - after: 200000
      do: {put: {key: fruit, value: pear, at: n2}}
    - after: 200000
      do: {automatic: true}
    - after: 200000
      do: {get: {key: fruit, at: n2}}
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
