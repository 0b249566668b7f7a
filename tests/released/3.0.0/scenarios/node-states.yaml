# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Steps without effect, and a paused node that is stopped
nodes: 3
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
- propose: {at: n3, value: apple}
- learned: {by: all, value: apple}
expectations:
- answer:
    of: apple
    outcome: ok
must_happen:
- fact: n3 exited
  lines:
    event: node_exited
    of: n3
notice: A step without effect passes.
