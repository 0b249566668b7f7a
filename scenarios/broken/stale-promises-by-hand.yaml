# yaml-language-server: $schema=../schema.json
version: 1
title: A Promise counts only for its own ballot
variant: stale-promises
breaks: R4
manual: true
predict: >-
  The Promises for n1's first ballot are delayed, and meanwhile pear is chosen.
  n1 counts them for its second ballot. Do they report pear?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple. The Promises of n1 and n2 will be delayed.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - say: n3 proposes pear, and n2 and n3 will accept it.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - await: pear
  - say: n1 will retry with ballot 2.n1, and count the Promises for 1.n1.
    fire: {node: n1, timer: patience}
  - fire: {node: n1, timer: retry}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 2.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 2.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 2.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 2.n1, value: apple}
  - await: apple
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client gets the reply that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client gets the reply that pear is chosen
must_happen:
  - fact: n1 started phase 2 of its second ballot with Promises for its first
    lines:
      - {event: promise_received, node: n1, ballot: 1.n1}
      - {event: accept_sent, node: n1, ballot: 2.n1, value: apple}
notice: >-
  A Promise for 1.n1 does not stop an acceptor from accepting 1.n3 afterwards.
  A Promise from n2 for 2.n1 would have reported pear.
