# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Faults name the leader by its role
nodes: 3
steps:
- put: {key: fruit, value: apple, at: n1}
- applied: {}
- pause: leader
- resume: all
- kill: leader
- kill: all
- start: all
- put: {key: fruit, value: pear, at: n2, name: later}
- applied: {}
expectations:
- answer:
    of: later
    outcome:
    - ok
must_happen:
- fact: n2 applied it
  lines:
    event: slot_applied
    node: n2
notice: The cluster accepts writes after all its nodes have restarted.
