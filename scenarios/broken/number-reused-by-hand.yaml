# yaml-language-server: $schema=../schema.json
version: 1
title: A reused ballot chooses two values, step by step
variant: number-reused
breaks: R3
manual: true
predict: >-
  n1 is killed while its Accepts for apple are in flight. It restarts, reuses
  the same ballot, and proposes pear. Then the old Accepts arrive. How many
  values can one ballot carry?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, and n2 and n3 will promise.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1}
  - say: n1 is killed while its Accepts are in flight. It will restart.
    kill: n1
  - start: n1
  - say: n1 proposes pear with the same ballot. n2 and n3 will promise again.
    propose: {name: pear, at: n1, value: pear}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
  - say: The old Accepts, for apple, will arrive first.
    deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: apple}
  - say: apple is chosen. Next, the new Accepts will arrive with pear.
    deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: pear}
  - deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: pear}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: pear}
  - deliver: {kind: accepted, from: n3, to: n1, ballot: 1.n1, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: unknown}
    fact: the first client cannot know the outcome
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: the second client is told that pear is chosen
must_happen:
  - fact: two of three acceptors accepted apple and then pear in the same ballot
    lines:
      - {event: accepted_sent, ballot: $number, value: apple, count: 2, each: node}
      - {event: accepted_sent, ballot: $number, value: pear, count: 2, each: node}
notice: >-
  Both majorities were real, and the ballot was the same. No acceptor did
  anything wrong: keeping ballots unique is the proposer's job.
