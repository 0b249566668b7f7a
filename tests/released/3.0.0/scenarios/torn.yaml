# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: A record that is torn, and nobody left to say so
nodes: 3
settings: {patience_ms: 60000, own_ballots: false}
steps:
- disk_fault: {node: n3, fault: tear}
- failpoint: {node: n3, point: before_sync, kind: accept, power: true}
- propose: {at: n1, value: apple}
- exits: n3
expectations:
- answer:
    of: apple
    outcome: ok
must_happen:
- fact: n3 lost power
  lines:
    event: failpoint_hit
    node: n3
notice: What n3 had written of its acceptance was not synced.
