# yaml-language-server: $schema=schema.json
version: 1
title: Quorums that do not overlap let two values be chosen
predict: >-
  Of five nodes, phase 1 needs three and phase 2 needs two. n1 and n2 accept
  apple. n5 proposes pear and gets Promises from n3, n4 and n5. Can it find out
  about apple?
nodes: 5
quorums: [3, 2]
breaks: agreement
manual: true
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 proposes apple, and n1, n2 and n3 will promise.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1}
  - say: n1 and n2 will accept apple. They are a phase 2 quorum.
    deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - say: n5 proposes pear to n3, n4 and n5. None of them has accepted apple.
    propose: {name: pear, at: n5, value: pear}
  - deliver: {kind: prepare, from: n5, to: n3, ballot: 1.n5}
  - deliver: {kind: prepare, from: n5, to: n4, ballot: 1.n5}
  - deliver: {kind: prepare, from: n5, to: n5, ballot: 1.n5}
  - deliver: {kind: promise, from: n3, to: n5, ballot: 1.n5, accepted: none}
  - deliver: {kind: promise, from: n4, to: n5, ballot: 1.n5, accepted: none}
  - deliver: {kind: promise, from: n5, to: n5, ballot: 1.n5, accepted: none}
  - say: n4 and n5 will accept pear. They are a phase 2 quorum too.
    deliver: {kind: accept, from: n5, to: n4, ballot: 1.n5, value: pear}
  - deliver: {kind: accept, from: n5, to: n5, ballot: 1.n5, value: pear}
  - deliver: {kind: accepted, from: n4, to: n5, ballot: 1.n5, value: pear}
  - deliver: {kind: accepted, from: n5, to: n5, ballot: 1.n5, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client gets the reply that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client gets the reply that pear is chosen
must_happen:
  - fact: two nodes accepted apple, and the other three reported nothing to n5
    lines:
      - {event: accepted_sent, node: [n1, n2], value: apple, count: 2, each: node}
      - {event: promise_received, node: n5, source: [n3, n4, n5], count: 3, each: source}
      - {event: accepted_sent, value: pear, count: 2, each: node}
notice: >-
  Every node followed the rules. But 3 + 2 is not more than 5, so a phase 1
  quorum can miss every acceptor of the phase 2 quorum that chose a value.
