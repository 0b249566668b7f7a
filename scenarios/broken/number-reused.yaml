# yaml-language-server: $schema=../schema.json
version: 1
title: A proposer forgets at a restart which numbers it has used
variant: number-reused
breaks: R3
predict: >-
  n1's Accept of apple at its first number reaches n2 alone before n1 is killed.
  It starts again, begins with the same number, and wants pear. What do the
  acceptors make of a number that they know already?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1's Accepts of apple reach n2 alone.
    hold: {name: accepts, from: n1, to: [n1, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: accepted_sent, node: n2, value: apple}
  - say: n1 is killed, and what was held with it is lost.
    kill: n1
  - await: apple
  - say: n1 starts again and wants pear. It hears n1, n3 and n4.
    start: n1
  - release: {name: accepts}
  - hold: {name: prepares, from: n1, to: [n2, n5], kinds: prepare}
  - propose: {name: pear, at: n1, value: pear}
  - release: {name: prepares}
expectations:
  - answer: {of: apple, outcome: unknown}
    fact: the first client cannot know
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: the second is told that pear is chosen
must_happen:
  - fact: one ballot was begun twice, and carried two values
    lines:
      - {event: accept_sent, node: n1, ballot: $number, value: apple}
      - {event: node_started, node: n1}
      - {event: prepare_sent, node: n1, ballot: $number}
      - {event: accept_sent, node: n1, ballot: $number, value: pear}
notice: >-
  An equal number is no lower one, so everybody answered. n2 had accepted apple
  and then pear at one and the same ballot: from there on no report tells a
  later proposer which of the two may have been chosen.
