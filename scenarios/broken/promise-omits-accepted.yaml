# yaml-language-server: $schema=../schema.json
version: 1
title: A promise never says what its acceptor has accepted
variant: promise-omits-accepted
breaks: R2
predict: >-
  apple is chosen. n5, who has not heard of it, asks for promises, and nobody
  tells it. Which value does n5 push?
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
  - fact: an acceptor that had accepted apple promised n5 and reported nothing
    lines:
      - {event: accepted_sent, node: $acceptor, value: apple}
      - {event: promise_sent, node: $acceptor, to: n5, accepted: null}
notice: >-
  The acceptors kept their promises and the proposer followed its rule, on what
  it was told. One omitted report is enough to choose a second value.
