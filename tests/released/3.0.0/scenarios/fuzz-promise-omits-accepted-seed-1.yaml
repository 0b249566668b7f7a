# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: promise-omits-accepted violates R2 (honest promise) (found by the fuzzer with seed 1)
predict: Which event is the first that should not happen?
world: sim
seed: 1
nodes: 3
instances: [fruit]
variant: promise-omits-accepted
breaks: R2
steps:
- propose: {name: apple, at: n1, value: apple, instance: fruit, background: true, timeout_ms: 20000}
- wait: {event: prepare_received, node: n3, incarnation: 1, seq: 10}
  limit_s: 600
- drop: {name: drop-1, percent: 14}
- wait: {event: timer_set, node: n1, incarnation: 1, seq: 27}
  limit_s: 600
- power_loss: [n3]
- heal: [drop-1]
- start: [n3]
- propose: {name: last-fruit-1, at: n3, value: last-fruit-1, instance: fruit, background: true, 
      timeout_ms: 60000}
- propose: {name: last-fruit-2, at: n2, value: last-fruit-2, instance: fruit, background: true, 
      timeout_ms: 60000}
- learned: {by: [n1, n2, n3], instance: fruit}
  limit_s: 120
expectations: []
must_happen:
- fact: a client proposed a value
  lines:
    event: propose_invoked
notice: Each command waits for a particular event of the original run, and that event may never 
  occur with another seed.
