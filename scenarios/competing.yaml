# yaml-language-server: $schema=schema.json
version: 1
title: Two and three proposers at once, made to meet
predict: >-
  n1 has its majority of promises for apple. Before its Accepts arrive, n5
  prepares a higher number for pear. Can both values be chosen? Who finds out,
  and how?
nodes: 5
instances: [two, three]
settings:
  # Who lost waits long enough for the winner to win: this is no duel.
  backoff_base_ms: 30000
  backoff_most_ms: 30000
  patience_ms: 60000
  own_ballots: false
steps:
  - say: "Two proposers: the gates hold every Accept, so that the two can meet."
    hold: {name: accepts, kinds: accept}
  - say: n1 wants apple and gets a majority of promises.
    propose: {name: apple, at: n1, value: apple, instance: two, background: true}
  - wait: {event: message_held, node: n1, instance: two, kind: accept, count: 5, each: to}
  - say: n5 wants pear. The same nodes promise again, for its number is higher.
    propose: {name: pear, at: n5, value: pear, instance: two, background: true}
  - wait: {event: message_held, node: n5, instance: two, kind: accept, count: 5, each: to}
  - say: n1's Accepts go first, and are too late.
    release: {name: accepts, first: 5}
  - wait: {event: nack_received, node: n1, instance: two, hopeless: true}
  - say: n5's Accepts go.
    release: {name: accepts, first: 5}
  - await: [apple, pear]
  - learned: {by: all, instance: two, value: pear}
  - say: "Three proposers: kiwi, lemon and mango meet in the same way."
    propose: {name: kiwi, at: n1, value: kiwi, instance: three, background: true}
  - wait: {event: message_held, node: n1, instance: three, kind: accept, count: 5, each: to}
  - propose: {name: lemon, at: n3, value: lemon, instance: three, background: true}
  - wait: {event: message_held, node: n3, instance: three, kind: accept, count: 5, each: to}
  - propose: {name: mango, at: n5, value: mango, instance: three, background: true}
  - wait: {event: message_held, node: n5, instance: three, kind: accept, count: 5, each: to}
  - say: All fifteen Accepts go at once.
    release: {name: accepts}
  - wait: {event: nack_received, instance: three, node: [n1, n3], count: 2, each: node}
  - await: [kiwi, lemon, mango]
  - learned: {by: all, instance: three, value: mango}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n5's client is told that its value, pear, is chosen
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - answer: {of: kiwi, outcome: ok, value: mango, yours: false}
    fact: n1's second client is told that mango is chosen and its kiwi is not
  - answer: {of: lemon, outcome: ok, value: mango, yours: false}
    fact: n3's client is told that mango is chosen and its lemon is not
  - learned: {by: all, instance: two, value: pear}
  - learned: {by: all, instance: three, value: mango}
must_happen:
  - fact: two ballots were begun before one value was learned
    lines:
      - {event: prepare_sent, instance: two, node: n1, ballot: $first}
      - {event: prepare_sent, instance: two, node: n5, ballot: {above: $first}}
      - {event: value_learned, instance: two}
  - fact: an acceptor that had promised n5's number refused n1's Accept for it
    lines:
      - {event: promise_sent, instance: two, to: n5, ballot: $rival}
      - {event: nack_sent, instance: two, to: n1, promised: $rival, request: accept}
  - fact: three ballots were begun before one value was learned
    lines:
      - {event: prepare_sent, instance: three, node: n1, ballot: $one}
      - {event: prepare_sent, instance: three, node: n3, ballot: {above: $one}}
      - {event: prepare_sent, instance: three, node: n5, ballot: {above: $one}}
      - {event: value_learned, instance: three}
  - fact: both other proposers were refused
    lines:
      - {event: nack_received, instance: three, node: [n1, n3], count: 2, each: node}
notice: >-
  A majority of promises is a permission that any higher number takes away.
  Both proposers had one; only the one whose Accepts came in time used it. The
  loser's client is answered, with the other's value.
broken_by: [accept-below-promise]
