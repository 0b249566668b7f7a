# yaml-language-server: $schema=../schema.json
version: 1
title: A proposer pushes its own value, whatever is reported
variant: ignore-accepted
breaks: R4
predict: >-
  apple is chosen, and every promise to n5 says so. n5 pushes its pear all the
  same. Will any acceptor refuse it?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 gets apple chosen; n5 is kept from hearing it.
    hold: {name: news, kinds: learn, to: n5}
  - propose: {name: apple, at: n1, value: apple}
  - wait: {event: accepted_sent, value: apple, to: n1, count: 5, each: node}
  - say: n5 wants pear.
    propose: {name: pear, at: n5, value: pear}
  - release: {name: news}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: apple was reported to n5, and n5 pushed pear
    lines:
      - {event: promise_received, node: n5, accepted.value: apple}
      - {event: accept_sent, node: n5, value: pear}
notice: >-
  Acceptors do not look at values: no one but the proposer can keep a chosen
  value chosen. Tests that only count majorities never notice.
