# yaml-language-server: $schema=schema.json
version: 1
title: Availability drops all at once with the majority
predict: >-
  n5, n4, n3 and n2 are killed one after another. n1 gets 20 client requests
  before and after each kill. Do the success rate, latency and availability get
  worse gradually, or all at once?
nodes: 5
instances: [spare]
settings: {patience_ms: 1000, backoff_most_ms: 200, own_ballots: false}
steps:
  - say: All five nodes are up.
    measure: {row: 0 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - kill: n5
  - say: One node is down.
    measure: {row: 1 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - kill: n4
  - say: Two nodes are down, and three of five are still a majority.
    measure: {row: 2 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - kill: n3
  - say: Three nodes are down.
    measure: {row: 3 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 800}
  - kill: n2
  - say: Four nodes are down.
    measure: {row: 4 down, at: n1, proposals: 20, every_ms: 50, timeout_ms: 800}
  - say: All nodes restart.
    start: [n2, n3, n4, n5]
  - measure: {row: all back, at: n1, proposals: 20, every_ms: 50, timeout_ms: 20000}
  - learned: {by: all, row: all back}
expectations:
  - measured: {row: 0 down, figure: ok, least: 20}
    fact: with all five nodes up, 20 of 20 proposals succeed
  - measured: {row: 1 down, figure: ok, least: 20}
    fact: with one node down, 20 of 20 proposals succeed
  - measured: {row: 2 down, figure: ok, least: 20}
    fact: with two nodes down, 20 of 20 proposals succeed
  - measured: {row: 3 down, figure: ok, most: 0}
    fact: with three nodes down, no proposal succeeds
  - measured: {row: 4 down, figure: ok, most: 0}
    fact: with four nodes down, no proposal succeeds
  - measured: {row: all back, figure: ok, least: 20}
    fact: after all nodes restart, 20 of 20 proposals succeed
must_happen:
  - fact: four processes were killed (exit code 137), one after another
    lines:
      - {event: node_exited, of: n5, exit_code: 137}
      - {event: node_exited, of: n4, exit_code: 137}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: node_exited, of: n2, exit_code: 137}
  - fact: without a majority, every proposal ended without a decision
    lines:
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: propose_completed, outcome: [failed, unknown], count: 40}
      - {event: node_started, node: n2}
show:
  - {event: fault_applied, fault: kill, count: 4}
notice: >-
  n1 is the only proposer and the network works, so every proposal succeeds
  while a majority is up. Its ballot takes two round trips with five nodes or three.
  The measured latency also depends on the machine: a request starts every 50
  ms, so on a busy machine they queue up, and fewer nodes can even be faster.
  Without a majority, no proposal succeeds. Uptime is the percentage of 100 ms
  windows in which some value was decided.
broken_by: [small-quorum]
