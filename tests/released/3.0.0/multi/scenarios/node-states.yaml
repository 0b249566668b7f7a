# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Steps without effect, and a wait for a new leader
nodes: 3
pre_vote: true
steps:
- start: n3
- resume: n3
- pause: n3
- pause: n3
- stop: n3
- stop: n3
- kill: n3
- power_loss: n3
- start: n3
- start: all
- put: {key: fruit, value: apple, at: n1}
- applied: {}
- kill: n1
- put: {key: fruit, value: pear, at: n2, name: later, background: true, timeout_ms: 60000}
- wait: {event: leader_elected}
  new: true
- await: [later]
expectations:
- answer:
    of: later
    outcome:
    - ok
must_happen:
- fact: n3 exited
  lines:
    event: node_exited
    of: n3
notice: A step without effect passes, and another node takes over from n1.
