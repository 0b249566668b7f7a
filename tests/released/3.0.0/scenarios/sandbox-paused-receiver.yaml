version: 1
title: A sandbox of 3 nodes
world: sim
seed: 7
nodes: 3
instances: [fruit]
sandbox:
  commands:
    - after: 4
      do: {pause: n3}
    - after: 4
      do: {propose: {at: n2, value: pear}}
    - after: 38
      do: {drop_message: n2/1/15}
    - after: 38
      do: {resume: n3}
  limits: {lines: 500}
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
