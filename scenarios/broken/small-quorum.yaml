# yaml-language-server: $schema=../schema.json
version: 1
title: Two of five acceptances are taken for a quorum
variant: small-quorum
breaks: R5
predict: >-
  n1's Accepts of apple reach n1 and n2, and n1 calls that chosen. n5 hears n3,
  n4 and itself, a true majority. What do they know of apple?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1's Accepts of apple reach n1 and n2.
    hold: {name: accepts, from: n1, to: [n3, n4, n5], kinds: accept}
  - hold: {name: news, kinds: learn}
  - propose: {name: apple, at: n1, value: apple}
  - say: n5 wants pear, and hears n3, n4 and itself.
    hold: {name: prepares, from: n5, to: [n1, n2], kinds: prepare}
  - propose: {name: pear, at: n5, value: pear}
  - release: {name: prepares}
  - release: {name: news}
  - release: {name: accepts}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: n1 learned apple from two acceptors of five
    lines:
      - {event: value_learned, node: n1, value: apple, acceptors: [[n1, n2]]}
  - fact: n5 learned pear
    lines:
      - {event: value_learned, node: n5, value: pear}
notice: >-
  Two and three of five need not meet. That is all there is to a quorum: any
  two of them share an acceptor, which carries the value from one to the other.
