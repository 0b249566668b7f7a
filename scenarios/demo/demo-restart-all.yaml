# yaml-language-server: $schema=../schema.json
version: 1
title: A chosen value survives crashes, because any two majorities overlap
nodes: 5
instances: [fruit]
# The long timeout keeps a slow machine from causing further ballots.
settings: {own_ballots: false, patience_ms: 60000}
steps:
  - say: n1 proposes apple. Its Learns, and all it sends to n4 and n5, will be held.
    hold: {name: to-n4-n5, from: n1, to: [n4, n5]}
  - hold: {name: learns, from: n1, kinds: learn}
  - propose: {at: n1, value: apple}
  - say: The votes of n1, n2 and n3 are on their disks. Now every node is killed.
    kill: all
  - say: n3, n4 and n5 restart. This majority overlaps the first one, in n3.
    start: [n3, n4, n5]
  - say: A client asks n5 to propose pear. But n5 needs a Promise from n3.
    propose: {name: pear, at: n5, value: pear}
  - learned: {by: [n3, n4, n5], value: apple}
expectations:
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
must_happen:
  - fact: n3 recovered its vote, and n5 proposed apple because n3 reported it
    lines:
      - {event: state_recovered, node: n3, accepted.value: apple, learned: null}
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: n3}
