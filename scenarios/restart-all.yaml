# yaml-language-server: $schema=schema.json
version: 1
title: A chosen value survives a crash of every node
predict: >-
  apple is chosen, and only n1 has learned that. Then all five nodes are
  killed, and n1 stays down. What can the other four find out about apple, and
  from where?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 proposes apple, but its Learn messages will be held back.
    hold: {name: news, kinds: learn}
  - propose: {name: apple, at: n1, value: apple}
  # Wait for the replies, so that an acceptor that does not store its vote is restarted too.
  - wait: {event: accepted_sent, value: apple, count: 5, each: node}
  - say: apple is chosen. Now every node is killed.
    kill: all
    look: No node is running, so the votes for apple survive only if they are on the disks.
  - say: n2 to n5 are restarting. None of them has learned that apple is chosen.
    start: [n2, n3, n4, n5]
  - say: A client asks n5 to propose pear.
    propose: {name: pear, at: n5, value: pear}
  - say: n1 restarts too.
    start: n1
  - release: {name: news}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client was told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: five processes were killed (exit code 137)
    lines:
      - {event: value_learned, node: n1, value: apple}
      - {event: node_exited, exit_code: 137, count: 5, each: of}
  - fact: four nodes recovered apple from disk as accepted, but not as learned
    lines:
      - {event: node_exited, exit_code: 137, count: 5, each: of}
      - {event: state_recovered, node: [n2, n3, n4, n5], accepted.value: apple, learned: null, count: 4, each: node}
  - fact: n5 proposed apple instead of pear
    lines:
      - {event: node_started, node: n5}
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: "*"}
show:
  - {event: fault_applied, fault: kill, count: 5}
  - {event: state_recovered, accepted.value: apple, count: 4, each: node}
  - {event: accept_sent, node: n5, value: apple}
notice: >-
  Every process lost its memory, but a majority had accepted apple in the same
  ballot, and their disks kept that. A node that restarts with the same disk is
  the same acceptor.
broken_by: [accepted-forgotten]
