# yaml-language-server: $schema=schema.json
version: 1
title: What a decision costs with 3, 5, 7 and 9 nodes
predict: >-
  A decision takes one round on one disk, then a promise and an acceptance on
  every disk, and a message for each. How do messages and syncs grow with the
  number of nodes, and what is bought for it?
nodes: [3, 5, 7, 9]
instances: [spare]
# A disk that is slow once must not make a decision cost two ballots.
settings: {patience_ms: 5000, own_ballots: false}
steps:
  - say: Ten values are proposed at n1, one after another.
    measure: {row: ten values, at: n1, proposals: 10, timeout_ms: 20000}
  - learned: {by: all, row: ten values}
expectations:
  - measured: {row: ten values, figure: ok, least: 10}
    fact: every value is chosen
must_happen:
  - fact: every decision had a quorum's acceptances on disk before it was learned
    lines:
      - {event: state_persisted, accepted: "*", count: 2, each: node}
      - {event: value_learned, node: n1, count: 10, each: instance}
notice: >-
  With N nodes a decision costs 2N + 1 syncs and about 6N messages, those of a
  node to itself included; only a majority of them is waited for. Two nodes more
  stand one failure more.
broken_by: [small-quorum]
