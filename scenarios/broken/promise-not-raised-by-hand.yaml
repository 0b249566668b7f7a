# yaml-language-server: $schema=../schema.json
version: 1
title: Accepting a ballot must also promise it
variant: promise-not-raised
breaks: R1
manual: true
predict: >-
  n3 accepts pear in a ballot whose Prepare it never received. Then an Accept
  for apple arrives from a lower ballot. What does n3 report to the next
  proposer?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, but its Accepts will be delayed.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - say: n2 proposes pear. n1 and n2 will promise, and n2 and n3 will accept.
    propose: {name: pear, at: n2, value: pear}
  - deliver: {kind: prepare, from: n2, to: n1, ballot: 1.n2}
  - deliver: {kind: prepare, from: n2, to: n2, ballot: 1.n2}
  - deliver: {kind: promise, from: n1, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: promise, from: n2, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: accept, from: n2, to: n2, ballot: 1.n2, value: pear}
  - deliver: {kind: accept, from: n2, to: n3, ballot: 1.n2, value: pear}
  - deliver: {kind: accepted, from: n2, to: n2, ballot: 1.n2, value: pear}
  - deliver: {kind: accepted, from: n3, to: n2, ballot: 1.n2, value: pear}
  - await: pear
  - say: n3 has promised nothing, so the old Accept will overwrite its pear.
    deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: apple}
  - say: n3 is asked for kiwi. Only apple will be reported, so n3 will propose apple.
    propose: {name: kiwi, at: n3, value: kiwi}
  - deliver: {kind: prepare, from: n3, to: n1, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n1, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: 1.n1}
  - deliver: {kind: accept, from: n3, to: n1, ballot: 1.n3, value: apple}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: apple}
  - deliver: {kind: accepted, from: n1, to: n3, ballot: 1.n3, value: apple}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: apple}
  - await: kiwi
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: one client gets the reply that pear is chosen
  - answer: {of: kiwi, outcome: ok, value: apple, yours: false}
    fact: another client gets the reply that apple is chosen
must_happen:
  - fact: n3 accepted a lower ballot after a higher one
    lines:
      - {event: accepted_sent, node: n3, ballot: 1.n2}
      - {event: accepted_sent, node: n3, ballot: 1.n1}
notice: >-
  An Accept can reach an acceptor that missed its Prepare. If n3 had raised its
  promise when it accepted pear, it would have rejected the old Accept and
  reported pear.
