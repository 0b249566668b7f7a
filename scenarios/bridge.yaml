# yaml-language-server: $schema=schema.json
version: 1
title: Any two majorities share an acceptor
predict: >-
  n1 and n2 cannot reach n4 and n5, but n3 reaches every node. n1 proposes
  apple and n5 proposes pear. Each side has a majority that includes n3. Can
  both values be chosen?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 and n2 cannot reach n4 and n5, but n3 reaches both sides.
    partition: [[n1, n2, n3], [n3, n4, n5]]
  - say: Learn messages to n4 and n5 are held back.
    hold: {name: news, to: [n4, n5], kinds: learn}
  - say: n1 proposes apple to the majority n1, n2, n3.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3], value: apple}
  - say: n5 proposes pear to the majority n3, n4, n5.
    propose: {name: pear, at: n5, value: pear}
  - say: The Learn messages are released, and the partition heals.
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
  - fact: during the partition, both majorities (n1, n2, n3 and n3, n4, n5) accepted apple
    lines:
      - {event: fault_applied, fault: partition}
      - {event: accepted_sent, node: [n1, n2, n3], value: apple, to: n1, count: 3, each: node}
      - {event: accepted_sent, node: [n3, n4, n5], value: apple, to: n5, count: 3, each: node}
      - {event: fault_undone, fault: partition}
  - fact: n5 proposed apple instead of pear, because n3 reported apple
    lines:
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: n3}
show:
  - {event: fault_applied, fault: partition}
  - {event: promise_received, node: n5, source: n3, accepted.value: apple}
  - {event: accept_sent, node: n5, value: apple}
notice: >-
  Two majorities always share an acceptor. Here they share only n3, and that is
  enough: both proposers need its Promise, and n3 accepted apple before it
  promised n5's ballot, so it reports apple.
broken_by: [promise-omits-accepted]
