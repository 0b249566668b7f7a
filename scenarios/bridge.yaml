# yaml-language-server: $schema=schema.json
version: 1
title: One node sees both sides
predict: >-
  n1 and n2 cannot reach n4 and n5, but n3 reaches all. n1 wants apple and n5
  wants pear. Each side has a majority, with n3 in both. Can both be chosen?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 and n2 are cut from n4 and n5. n3 is the bridge.
    partition: [[n1, n2, n3], [n3, n4, n5]]
  - say: n3 is kept from telling n4 and n5 what it learns.
    hold: {name: news, to: [n4, n5], kinds: learn}
  - say: n1 wants apple, and has n1, n2 and n3.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3], value: apple}
  - say: n5 wants pear, and has n3, n4 and n5.
    propose: {name: pear, at: n5, value: pear}
  - say: The news may pass, and the links come back.
    release: {name: news}
  - heal: partition
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: apple was chosen by n1, n2 and n3 and again by n3, n4 and n5, while the cut was in force
    lines:
      - {event: fault_applied, fault: partition}
      - {event: accepted_sent, node: [n1, n2, n3], value: apple, to: n1, count: 3, each: node}
      - {event: accepted_sent, node: [n3, n4, n5], value: apple, to: n5, count: 3, each: node}
      - {event: fault_undone, fault: partition}
  - fact: n5 wanted pear and pushed apple, because n3 reported it
    lines:
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: n3}
notice: >-
  Two majorities always share a node. Here it is n3 alone, and it is enough: it
  is the one acceptor that both proposers had to ask.
broken_by: [promise-omits-accepted]
