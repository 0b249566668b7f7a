# yaml-language-server: $schema=../schema.json
version: 1
title: An acceptor replies first and writes afterwards
variant: reply-before-write
breaks: R6
predict: >-
  Every acceptor answers before its record is on disk. No node fails in this
  run, and one value is chosen. Is anything wrong?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 wants apple.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that apple is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: a promise was given before it was written
    lines:
      - {event: promise_sent, node: n1, ballot: $ballot}
      - {event: state_persisted, node: n1, promised: $ballot}
notice: >-
  Nobody was hurt, and the rule is broken: had the power failed between the two
  lines, a promise that others relied on would have been forgotten. The verdict
  speaks of the rule; agreement still held.
