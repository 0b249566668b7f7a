# yaml-language-server: $schema=../schema.json
version: 1
title: An acceptor forgets its promise at a restart
variant: promise-forgotten
breaks: R6
predict: >-
  Everybody has promised n5's number. n1, n2 and n3 are killed and come back
  without their promises. n1's old Accepts of apple and n5's of pear arrive.
  What is chosen?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n4's Accepts of apple are held, then n5's of pear.
    hold: {name: accepts, from: [n4, n5], kinds: accept}
  - hold: {name: news, kinds: learn}
  - propose: {name: apple, at: n4, value: apple, background: true}
  - wait: {event: message_held, node: n4, kind: accept, count: 5, each: to}
  - propose: {name: pear, at: n5, value: pear, background: true}
  - wait: {event: message_held, node: n5, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, to: n5, count: 5, each: node}
  - say: n1, n2 and n3 are killed and come back.
    kill: [n1, n2, n3]
  - start: [n1, n2, n3]
  - say: n4's old Accepts arrive.
    release: {name: accepts, first: 5}
  - await: apple
  - say: n5's Accepts arrive.
    release: {name: accepts}
  - await: pear
  - release: {name: news}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: n1 had promised n5's number and came back without it
    lines:
      - {event: state_persisted, node: n1, promised: $rival}
      - {event: promise_sent, node: n1, to: n5, ballot: $rival}
      - {event: state_recovered, node: n1, promised: 0.n0}
      - {event: accepted_sent, node: n1, to: n4, value: apple}
notice: >-
  The three promised one thing before the restart and did another after it. An
  acceptor is its disk: one that comes back without it is another acceptor
  under the same name.
