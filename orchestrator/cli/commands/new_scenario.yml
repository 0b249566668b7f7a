version: 1
title: Two of five are cut off
predict: n5 wants pear, and cannot hear that apple is chosen. What is it told?
nodes: 5  # They are called n1 to n5.

# One verb a step; `say` is a heading. A step waits for events, never for a time.
# Try also `kill: n2`, `start: n2`, `drop: {name: lossy, percent: 30}`.
steps:
  - say: The network falls into three and two.
    partition: [[n1, n2, n3], [n4, n5]]
  - say: The three choose apple.
    propose: {name: first, at: n1, value: apple}  # It ends with the answer.
  - say: The two try pear.
    propose: {name: second, at: n5, value: pear, background: true}
  - wait: {event: promise_received, node: n5, source: n4}
  - say: The network heals.
    heal: all
  - await: second
  - learned: {by: all}

# What holds in the end. Safety is judged in every run, without being asked for.
expectations:
  - answer: {of: first, outcome: ok, value: apple}
  - answer: {of: second, outcome: ok, value: apple, yours: false}
    fact: who wanted pear is told that apple is chosen
  - learned: {by: all, value: apple}

# Lines of the log, in this order. Without them the run has shown nothing.
must_happen:
  - fact: apple was on three disks before n5 learned it
    lines:
      - {event: state_persisted, accepted.value: apple, count: 3, each: node}
      - {event: value_learned, node: n5, value: apple}

notice: Two promises are no majority, so n5 never asks anybody to accept pear.
