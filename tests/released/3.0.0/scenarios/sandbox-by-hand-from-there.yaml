version: 1
title: A sandbox of 5 nodes
world: sim
seed: 7
nodes: 5
instances: [fruit]
sandbox:
  commands:
    - after: 6
      do: {propose: {at: n2, value: pear}}
    - after: 30
      do: {by_hand: true}
    - after: 40
      do: {fire: {node: n2, timer: patience}}
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
