# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Three Promises, and one acceptance
nodes: 3
quorums:
- 3
- 1
settings: {patience_ms: 60000, own_ballots: false}
steps:
- drop: {name: loss, to: [n2, n3], kinds: accept, percent: 100}
- propose: {at: n1, value: apple}
- learned: {by: all, value: apple}
expectations:
- answer:
    of: apple
    outcome: ok
must_happen:
- fact: n1 accepted
  lines:
    event: accepted_sent
    node: n1
notice: A checker that assumes majorities would report a violation.
