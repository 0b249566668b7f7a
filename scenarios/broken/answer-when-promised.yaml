# yaml-language-server: $schema=../schema.json
version: 1
title: A client is told of a choice that never comes about
variant: answer-when-promised
breaks: R7
predict: >-
  n1 has promises from a majority, and tells its client that apple is chosen.
  Its Accepts have not arrived anywhere yet when it is killed. What will the
  next client be told?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1's Accepts of apple are on their way for long.
    hold: {name: accepts, from: n1, to: [n2, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple}
  - say: Its client has its answer, and n1 is killed.
    kill: n1
  - say: Another client asks n5 for pear.
    propose: {name: pear, at: n5, value: pear}
  - learned: {by: n5, value: pear}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: n1 told its client before anybody else had accepted apple
    lines:
      - {event: propose_answered, node: n1, outcome: chosen, value: apple}
      - {event: value_learned, node: n5, value: pear}
notice: >-
  A promise is a promise to refuse older numbers, and not to accept a value.
  Nodes kept every rule among themselves, and pear is chosen rightly. Only what
  n1 told its client was not so.
