# yaml-language-server: $schema=../schema.json
version: 1
title: Ignoring a reported value lets two values be chosen
variant: ignore-accepted
breaks: R4
predict: >-
  apple is chosen, and every Promise to n5 reports it. n5 proposes pear anyway.
  Will any acceptor reject it?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 proposes apple. Learn messages to n5 will be held back.
    hold: {name: news, kinds: learn, to: n5}
  - propose: {name: apple, at: n1, value: apple}
  - wait: {event: accepted_sent, value: apple, to: n1, count: 5, each: node}
  - say: n5 proposes pear.
    propose: {name: pear, at: n5, value: pear}
  - release: {name: news}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is chosen
must_happen:
  - fact: a Promise reported apple to n5, but n5 proposed pear
    lines:
      - {event: promise_received, node: n5, accepted.value: apple}
      - {event: accept_sent, node: n5, value: pear}
notice: >-
  Acceptors compare ballots, not values, so only the proposer can preserve a
  chosen value. A test that only counts majorities does not find this bug.
