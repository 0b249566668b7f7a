# yaml-language-server: $schema=../schema.json
version: 1
title: One number, used twice, message by message
variant: number-reused
breaks: R3
manual: true
predict: >-
  n1's Accepts of apple are under way when n1 is killed. It starts again, begins
  with the number that it has used, and wants pear. Then the old Accepts arrive.
  How many values can one number carry?
nodes: 3
instances: [fruit]
steps:
  - say: n1 wants apple, and n2 and n3 promise.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1}
  - say: n1 is killed with its Accepts under way, and starts again.
    kill: n1
  - start: n1
  - say: n1 wants pear, and has forgotten its number. An equal number is no lower one.
    propose: {name: pear, at: n1, value: pear}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n3, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n3, to: n1, ballot: 1.n1, accepted: none}
  - say: The old Accepts arrive, and apple is chosen.
    deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: apple}
  - say: The new ones arrive, and pear is.
    deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: pear}
  - deliver: {kind: accept, from: n1, to: n3, ballot: 1.n1, value: pear}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: pear}
  - deliver: {kind: accepted, from: n3, to: n1, ballot: 1.n1, value: pear}
  - await: [apple, pear]
expectations:
  - answer: {of: apple, outcome: unknown}
    fact: the first client cannot know
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: the second is told that pear is chosen
must_happen:
  - fact: two acceptors of three accepted apple and then pear at one number
    lines:
      - {event: accepted_sent, ballot: $number, value: apple, count: 2, each: node}
      - {event: accepted_sent, ballot: $number, value: pear, count: 2, each: node}
notice: >-
  Both majorities were real, and the number was the same. No acceptor did
  anything wrong: that numbers are unique is the proposer's part.
