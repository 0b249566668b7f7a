# yaml-language-server: $schema=schema.json
version: 1
title: Two of five are killed, and nobody notices
predict: >-
  n4 and n5 are killed while n1 wants apple. Does a decision take longer? And
  what do the two know when they come back?
nodes: 5
instances: [fruit]
steps:
  - say: n4 and n5 are killed.
    kill: [n4, n5]
  - say: n1 wants apple chosen; three of five are a majority.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3], value: apple}
  - say: n4 and n5 come back, and ask.
    start: [n4, n5]
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that its value, apple, is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: apple was learned while two processes were gone, with exit code 137
    lines:
      - {event: node_exited, exit_code: 137, of: [n4, n5], count: 2, each: of}
      - {event: value_learned, node: n1, value: apple}
      - {event: node_started, node: [n4, n5], count: 2, each: node}
  - fact: n4 learned it after its return, though it had never heard of the instance
    lines:
      - {event: node_started, node: n4}
      - {event: value_learned, node: n4, value: apple}
  - fact: and so did n5
    lines:
      - {event: node_started, node: n5}
      - {event: value_learned, node: n5, value: apple}
notice: >-
  N is 5, and F may be 2: N is at least 2F + 1. The three that were left are a
  majority like any other, and whoever asks a majority later meets one of them.
broken_by: [small-quorum]
