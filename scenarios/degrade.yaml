# yaml-language-server: $schema=schema.json
version: 1
title: Nodes fail one by one
predict: >-
  n5, n4, n3 and n2 are killed one after another, and 20 clients come to n1
  before and after each. How do success, latency and availability fall: a
  little each time, or all at once?
nodes: 5
instances: [spare]
settings: {patience_ms: 1000, backoff_most_ms: 200, own_ballots: false}
steps:
  - say: All five are there.
    measure: {row: 0 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - kill: n5
  - say: One is down.
    measure: {row: 1 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - kill: n4
  - say: Two are down, and three of five are still a majority.
    measure: {row: 2 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - kill: n3
  - say: Three are down.
    measure: {row: 3 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 800}
  - kill: n2
  - say: Four are down.
    measure: {row: 4 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 800}
  - say: All come back.
    start: [n2, n3, n4, n5]
  - measure: {row: all back, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - learned: {by: all, row: all back}
expectations:
  - measured: {row: 0 down, figure: ok, least: 20}
    fact: with all five there, 20 of 20 succeed
  - measured: {row: 1 down, figure: ok, least: 20}
    fact: with one down, 20 of 20 succeed
  - measured: {row: 2 down, figure: ok, least: 20}
    fact: with two down, 20 of 20 succeed
  - measured: {row: 3 down, figure: ok, most: 0}
    fact: with three down, none succeeds
  - measured: {row: 4 down, figure: ok, most: 0}
    fact: with four down, none succeeds
  - measured: {row: all back, figure: ok, least: 20}
    fact: when all are back, 20 of 20 succeed
must_happen:
  - fact: four processes ended with exit code 137, one after another
    lines:
      - {event: node_exited, of: n5, exit_code: 137}
      - {event: node_exited, of: n4, exit_code: 137}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: node_exited, of: n2, exit_code: 137}
  - fact: without a majority every proposal ended without a decision
    lines:
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: propose_completed, outcome: [failed, unknown], count: 40}
      - {event: node_started, node: n2}
notice: >-
  Degradation is a cliff, not a slope. While a majority lives nothing is lost,
  and hardly any time; one node fewer, and nothing moves. Availability is the
  share of 100 ms windows in which some value was decided.
broken_by: [small-quorum]
