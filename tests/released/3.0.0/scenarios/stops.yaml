# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Two stops
nodes: 3
steps:
- say: n3 is isolated.
  isolate: n3
  look: No node has promised anything.
- propose: {at: n1, value: apple}
  look: n1 and n2 have accepted apple.
- say: The partition heals.
  heal: all
- learned: {by: all, value: apple}
expectations:
- answer:
    of: apple
    outcome: ok
must_happen:
- fact: n3 learned
  lines:
    event: value_learned
    node: n3
notice: With --step, the run waits after each step that has `look`.
