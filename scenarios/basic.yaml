# yaml-language-server: $schema=schema.json
version: 1
title: One proposer, nobody in its way
predict: >-
  n1 wants apple. How often must it ask a majority, and what is on how many
  disks before anybody may call apple chosen?
nodes: 5
instances: [fruit]
steps:
  - say: A client asks n1 to have apple chosen.
    propose: {name: apple, at: n1, value: apple}
  - say: Everybody learns.
    learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that its value, apple, is chosen
  - learned: {by: all, value: apple}
    fact: every node learned apple
must_happen:
  - fact: n1 asked for promises, and had them from three nodes before it asked for acceptance
    lines:
      - {event: prepare_sent, node: n1, ballot: $ballot}
      - {event: promise_received, node: n1, ballot: $ballot, count: 3, each: source}
      - {event: accept_sent, node: n1, ballot: $ballot, value: apple}
  - fact: apple was on three disks before anybody learned it
    lines:
      - {event: state_persisted, accepted.value: apple, count: 3, each: node}
      - {event: value_learned, value: apple}
  - fact: an acceptor wrote its promise to disk before it gave it
    lines:
      - {event: state_persisted, node: n2, record: acceptor, promised: $ballot}
      - {event: promise_sent, node: n2, ballot: $ballot}
notice: >-
  Two phases: a majority promises, then a majority accepts. Each of their
  answers was on disk before it was sent. Chosen is what a majority has
  accepted; n1 is only the first to know.
broken_by: [reply-before-write]
