# yaml-language-server: $schema=../schema.json
version: 1
title: An acceptor that breaks its promise lets two values win
variant: accept-below-promise
breaks: R1
predict: >-
  n1 completes phase 1, and then n5 does with a higher ballot. n5 gets pear
  chosen. n1's old Accepts arrive, and no acceptor rejects them. Which rule is
  violated first, and what is chosen in the end?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1 proposes apple, but its Accepts will be held back.
    hold: {name: accepts, from: n1, kinds: accept}
  - hold: {name: news, to: n1, kinds: learn}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
  - say: n5 proposes pear, and will get it chosen.
    propose: {name: pear, at: n5, value: pear}
  - wait: {event: accepted_sent, value: pear, to: n5, count: 5, each: node}
  - say: n1's stale Accepts are released.
    release: {name: accepts}
  - await: apple
  - release: {name: news}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: one client is told that pear is chosen
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: another client is told that apple is chosen
must_happen:
  - fact: an acceptor accepted n1's ballot after it had promised a higher one
    lines:
      - {event: accepted_sent, to: n5, value: pear}
      - {event: accepted_sent, to: n1, value: apple}
notice: >-
  Both majorities were real, and they chose different values. Phase 1 protects
  a decision only if acceptors keep their promises.
