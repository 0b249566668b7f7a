version: 1
title: "Three voters choose to add two spares, continued in the sandbox"
predict: "n1, n2 and n3 vote, and the spares n4 and n5 only follow the log. Which nodes must choose the change that lets all five vote?"
release: "3.0.0"
world: sim
seed: 7
nodes: 5
protocol: multi
settings: {election_timeout_ms: 120000}
steps:
  - say: "n4 and n5 become spares, so a majority is two of three."
    remove: {nodes: [n4, n5], at: n1}
  - wait: {event: epoch_started, node: n1, epoch: 1}
  - put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: "n1 is asked to let all five nodes vote."
    add: {nodes: [n4, n5], at: n1}
  - wait: {event: epoch_started, node: n1, epoch: 2}
  - applied: {}
  - put: {key: fruit, value: pear, at: n1}
  - applied: {}
  - say: "Two nodes are killed. The other three are a majority of five."
    kill: [n1, n2]
  - put: {name: last, key: fruit, value: plum, at: n3}
  - applied: {}
sandbox:
  commands:
    - after: 200000
      do: {get: {key: fruit, at: n2}}
expectations: []
must_happen:
  - fact: the nodes started
    lines: {event: gate_changed}
notice: "With the seed of this file, each command follows the same event as in the sandbox."
