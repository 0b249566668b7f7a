# yaml-language-server: $schema=../schema.json
version: 1
title: Replying before writing is a bug even without a crash
variant: reply-before-write
breaks: R6
predict: >-
  Every acceptor replies before its record is on disk. No node fails in this
  run, and only one value is chosen. Is anything wrong?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 proposes apple.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that apple is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: a Promise was sent before it was written to disk
    lines:
      - {event: promise_sent, node: n1, ballot: $ballot}
      - {event: state_persisted, node: n1, promised: $ballot}
notice: >-
  The nodes still agreed, but the rule was violated. A power loss between the
  reply and the write would have erased a promise that another node relied on.
  The checker reports the violation even though it did no harm in this run.
