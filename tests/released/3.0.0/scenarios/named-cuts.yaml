# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Cuts with names, and a default world and seed
world: sim
seed: 11
nodes: 5
steps:
- isolate: n4
  name: four
- isolate: n5
  name: five
- cut: [n2, n3]
  name: link
- partition: [[n1, n2, n3], [n4, n5]]
  name: halves
- propose: {at: n1, value: apple}
- heal: [four, link, halves]
- learned: {by: [n4], value: apple}
expectations:
- answer:
    of: apple
    outcome: ok
must_happen:
- fact: n4 learned
  lines:
    event: value_learned
    node: n4
notice: n5 stays isolated after n4 has been reconnected.
