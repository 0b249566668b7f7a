# Only `title` and `steps` are required.
version: 1
title: Two of five nodes are cut off
predict: n5 proposes pear and cannot hear that apple is chosen. What is the reply?
nodes: 5  # They are called n1 to n5.

# Each step has one action; `say` adds a heading. Steps wait for events and never sleep.
# Also try `kill: n2`, `start: n2` and `drop: {name: lossy, percent: 30}`.
steps:
  - say: The network splits into a majority and a minority.
    partition: [[n1, n2, n3], [n4, n5]]
  - say: A client proposes apple to the majority.
    propose: {name: first, at: n1, value: apple}  # Waits for the reply.
  - say: A client proposes pear to the minority.
    propose: {name: second, at: n5, value: pear, background: true}
  - wait: {event: promise_received, node: n5, source: n4}
  - say: The network heals.
    heal: all
  - await: second
  - learned: {by: all}

# Checked after the last step. Safety is always checked, so you need not list it.
expectations:
  - answer: {of: first, outcome: ok, value: apple}
  - answer: {of: second, outcome: ok, value: apple, yours: false}
    fact: the client that proposed pear is told that apple is chosen
  - learned: {by: all, value: apple}

# The run fails unless the log contains these events in this order.
must_happen:
  - fact: apple was on three disks before n5 learned it
    lines:
      - {event: state_persisted, accepted.value: apple, count: 3, each: node}
      - {event: value_learned, node: n5, value: apple}

notice: Two Promises are not a majority, so n5 never sends an Accept for pear.
