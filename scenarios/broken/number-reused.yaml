# yaml-language-server: $schema=../schema.json
version: 1
title: A proposer reuses a ballot after a restart
variant: number-reused
breaks: R3
predict: >-
  n1's Accept for apple reaches only n2 before n1 is killed. n1 restarts,
  reuses the same ballot, and proposes pear. What do the acceptors do with a
  ballot that they have already seen?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1 proposes apple, but its Accept will reach only n2.
    hold: {name: accepts, from: n1, to: [n1, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: accepted_sent, node: n2, value: apple}
  - say: n1 is killed, and its held Accepts are lost.
    kill: n1
  - await: apple
  - say: n1 restarts, and will propose pear to n1, n3 and n4.
    start: n1
  - release: {name: accepts}
  - hold: {name: prepares, from: n1, to: [n2, n5], kinds: prepare}
  - propose: {name: pear, at: n1, value: pear}
  - release: {name: prepares}
expectations:
  - answer: {of: apple, outcome: unknown}
    fact: the first client cannot know the outcome
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: the second client is told that pear is chosen
must_happen:
  - fact: one ballot was started twice, and carried two values
    lines:
      - {event: accept_sent, node: n1, ballot: $number, value: apple}
      - {event: node_started, node: n1}
      - {event: prepare_sent, node: n1, ballot: $number}
      - {event: accept_sent, node: n1, ballot: $number, value: pear}
notice: >-
  Acceptors reject only lower ballots, so they answered the reused one. n2
  accepted apple and then pear in the same ballot. After that, a later proposer
  cannot tell from the reports which value may have been chosen.
