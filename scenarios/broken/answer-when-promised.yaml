# yaml-language-server: $schema=../schema.json
version: 1
title: Promises alone do not make a value chosen
variant: answer-when-promised
breaks: R7
predict: >-
  n1 has Promises from a majority, and already tells its client that apple is
  chosen. It is killed before its Accepts reach any other node. What will the
  next client be told?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1 proposes apple, but its Accepts to the others will be held back.
    hold: {name: accepts, from: n1, to: [n2, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple}
  - say: n1 has already answered its client, and is killed.
    kill: n1
  - say: Another client asks n5 to propose pear.
    propose: {name: pear, at: n5, value: pear}
  - learned: {by: n5, value: pear}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is chosen
must_happen:
  - fact: n1 answered its client before any other node had accepted apple
    lines:
      - {event: propose_answered, node: n1, outcome: chosen, value: apple}
      - {event: value_learned, node: n5, value: pear}
notice: >-
  An acceptor promises to reject lower ballots, not to accept a value. The
  nodes followed the protocol among themselves, and pear was chosen correctly.
  Only n1's reply to its client was wrong.
