# yaml-language-server: $schema=../schema.json
version: 1
title: An acceptor accepts whatever it is asked to
variant: accept-below-promise
breaks: R1
predict: >-
  n1 has a majority of promises, then n5 has one at a higher number. n5's pear
  is chosen. n1's old Accepts arrive, and nobody refuses them. What is broken
  first, and what is chosen in the end?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1's Accepts of apple are held.
    hold: {name: accepts, from: n1, kinds: accept}
  - hold: {name: news, to: n1, kinds: learn}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
  - say: n5 gets pear chosen.
    propose: {name: pear, at: n5, value: pear}
  - wait: {event: accepted_sent, value: pear, to: n5, count: 5, each: node}
  - say: n1's stale Accepts arrive.
    release: {name: accepts}
  - await: apple
  - release: {name: news}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: one client is told that pear is chosen
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: another client is told that apple is
must_happen:
  - fact: an acceptor accepted n1's ballot after it had promised a higher one
    lines:
      - {event: accepted_sent, to: n5, value: pear}
      - {event: accepted_sent, to: n1, value: apple}
notice: >-
  A promise that is not kept is worth nothing: both majorities were real, and
  they chose two values.
