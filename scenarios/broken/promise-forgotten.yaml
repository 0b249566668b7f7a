# yaml-language-server: $schema=../schema.json
version: 1
title: An acceptor forgets its promise after a restart
variant: promise-forgotten
breaks: R6
predict: >-
  Every acceptor has promised n5's ballot. n1, n2 and n3 are killed, and
  restart without their promises. Then n4's old Accepts for apple arrive,
  followed by n5's for pear. What is chosen?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n4 proposes apple, and n5 will propose pear. Their Accepts will be held back.
    hold: {name: accepts, from: [n4, n5], kinds: accept}
  - hold: {name: news, kinds: learn}
  - propose: {name: apple, at: n4, value: apple, background: true}
  - wait: {event: message_held, node: n4, kind: accept, count: 5, each: to}
  - propose: {name: pear, at: n5, value: pear, background: true}
  - wait: {event: message_held, node: n5, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, to: n5, count: 5, each: node}
  - say: n1, n2 and n3 are killed, and will restart.
    kill: [n1, n2, n3]
  - start: [n1, n2, n3]
  - say: n4's old Accepts are released.
    release: {name: accepts, first: 5}
  - await: apple
  - say: n5's Accepts are released.
    release: {name: accepts}
  - await: pear
  - release: {name: news}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is chosen
must_happen:
  - fact: n1 had promised n5's ballot, and restarted without that promise
    lines:
      - {event: state_persisted, node: n1, promised: $rival}
      - {event: promise_sent, node: n1, to: n5, ballot: $rival}
      - {event: state_recovered, node: n1, promised: 0.n0}
      - {event: accepted_sent, node: n1, to: n4, value: apple}
notice: >-
  Three acceptors made a promise before the restart and broke it afterwards. An
  acceptor that restarts without its stored state is a different acceptor with
  the same name.
