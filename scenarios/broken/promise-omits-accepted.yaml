# yaml-language-server: $schema=../schema.json
version: 1
title: A Promise must report the accepted value
variant: promise-omits-accepted
breaks: R2
predict: >-
  apple is chosen, but n5 has not learned that. n5 sends a Prepare, and no
  Promise reports apple. Which value does n5 propose?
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
  - fact: an acceptor that had accepted apple sent n5 a Promise that reported nothing
    lines:
      - {event: accepted_sent, node: $acceptor, value: apple}
      - {event: promise_sent, node: $acceptor, to: n5, accepted: null}
notice: >-
  The acceptors kept their promises, and the proposer acted correctly on the
  replies that it got. One missing report can be enough to choose a second
  value.
