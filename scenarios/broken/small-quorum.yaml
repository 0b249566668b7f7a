# yaml-language-server: $schema=../schema.json
version: 1
title: Two of five acceptors are not a quorum
variant: small-quorum
breaks: R5
predict: >-
  n1's Accepts for apple reach only n1 and n2, and n1 treats apple as chosen.
  n5 gets Promises from n3, n4 and n5, a real majority. What do they know about
  apple?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1 proposes apple, but its Accepts will reach only n1 and n2.
    hold: {name: accepts, from: n1, to: [n3, n4, n5], kinds: accept}
  - hold: {name: news, kinds: learn}
  - propose: {name: apple, at: n1, value: apple}
  - say: n5 proposes pear, and will get Promises from n3, n4 and n5.
    hold: {name: prepares, from: n5, to: [n1, n2], kinds: prepare}
  - propose: {name: pear, at: n5, value: pear}
  - release: {name: prepares}
  - release: {name: news}
  - release: {name: accepts}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is chosen
must_happen:
  - fact: n1 learned apple after only two of five acceptors accepted it
    lines:
      - {event: value_learned, node: n1, value: apple, acceptors: [[n1, n2]]}
  - fact: n5 learned pear
    lines:
      - {event: value_learned, node: n5, value: pear}
notice: >-
  A set of two and a set of three out of five need not overlap. Quorums work
  only because each phase 1 quorum shares an acceptor with each phase 2 quorum,
  which carries the value from one to the other.
