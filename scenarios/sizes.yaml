# yaml-language-server: $schema=schema.json
version: 1
title: What a decision costs with 3, 5, 7 and 9 nodes
predict: >-
  For each decision, the proposer writes its round to disk, and every acceptor
  writes a promise and an acceptance and replies to each. How do messages and
  syncs grow with the number of nodes, and what do more nodes gain?
nodes: [3, 5, 7, 9]
instances: [spare]
# A long phase timeout, so that one slow sync does not cost a second ballot.
settings: {patience_ms: 5000, own_ballots: false}
steps:
  - say: n1 will propose ten values, one after another, each in its own instance.
    measure: {row: ten values, at: n1, proposals: 10, timeout_ms: 20000}
  - learned: {by: all, row: ten values}
expectations:
  - measured: {row: ten values, figure: ok, least: 10}
    fact: every value is chosen
must_happen:
  - fact: acceptances were on disk before n1 learned the ten values
    lines:
      - {event: state_persisted, accepted: "*", count: 2, each: node}
      - {event: value_learned, node: n1, count: 10, each: instance}
show:
  - {event: propose_answered, node: n1}
notice: >-
  With N nodes, a decision in one ballot costs up to 2N + 1 syncs and about 6N
  messages, including those that a node sends to itself. On a busy machine, a
  node that lags syncs several records at once, and Learn messages are resent.
  The proposer waits for only a majority. Every two more nodes tolerate one more
  failure.
broken_by: [small-quorum]
