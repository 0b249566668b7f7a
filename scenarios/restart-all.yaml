# yaml-language-server: $schema=schema.json
version: 1
title: Every node is killed; the chosen value survives
predict: >-
  apple is chosen and n1 alone knows. Then all five are killed, and n1 stays
  away. What can the other four find out about apple, and from what?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 gets apple chosen; the gates keep the news from the others.
    hold: {name: news, kinds: learn}
  - propose: {name: apple, at: n1, value: apple}
  - wait: {event: state_persisted, accepted.value: apple, count: 5, each: node}
  - say: Every node is killed.
    kill: all
  - say: Four come back. None of them ever heard that apple is chosen.
    start: [n2, n3, n4, n5]
  - say: n5 wants pear.
    propose: {name: pear, at: n5, value: pear}
  - say: n1 comes back, too.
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
  - fact: five processes ended with exit code 137
    lines:
      - {event: value_learned, node: n1, value: apple}
      - {event: node_exited, exit_code: 137, count: 5, each: of}
  - fact: four acceptors read apple from their disks, and no learned value
    lines:
      - {event: node_exited, exit_code: 137, count: 5, each: of}
      - {event: state_recovered, node: [n2, n3, n4, n5], accepted.value: apple, learned: null, count: 4, each: node}
  - fact: n5 wanted pear and pushed apple
    lines:
      - {event: node_started, node: n5}
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: "*"}
notice: >-
  No process remembered anything. A majority of disks did, and that is all that
  Paxos asks for: who comes back is the same acceptor if it has the same disk.
broken_by: [accepted-forgotten]
