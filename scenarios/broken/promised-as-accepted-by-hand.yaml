# yaml-language-server: $schema=../schema.json
version: 1
title: A Promise must report the ballot in which the value was accepted
variant: promised-as-accepted
breaks: R2
manual: true
predict: >-
  n1 accepted apple in a low ballot, and pear was chosen in a higher one. Then
  n1 promises a still higher ballot, and reports apple with that ballot. Which
  report looks newer?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, but its Accept will reach only n1.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n2 proposes pear, and n2 and n3 will accept it.
    propose: {name: pear, at: n2, value: pear}
  - deliver: {kind: prepare, from: n2, to: n2, ballot: 1.n2}
  - deliver: {kind: prepare, from: n2, to: n3, ballot: 1.n2}
  - deliver: {kind: promise, from: n2, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: promise, from: n3, to: n2, ballot: 1.n2, accepted: none}
  - deliver: {kind: accept, from: n2, to: n2, ballot: 1.n2, value: pear}
  - deliver: {kind: accept, from: n2, to: n3, ballot: 1.n2, value: pear}
  - deliver: {kind: accepted, from: n2, to: n2, ballot: 1.n2, value: pear}
  - deliver: {kind: accepted, from: n3, to: n2, ballot: 1.n2, value: pear}
  - await: pear
  - say: A client proposes kiwi at n3, whose Prepare will reach only n1.
    propose: {name: kiwi, at: n3, value: kiwi}
  - deliver: {kind: prepare, from: n3, to: n1, ballot: 1.n3}
  - say: n3 will retry. n1 will report apple with ballot 1.n3, which it only promised.
    fire: {node: n3, timer: patience}
  - fire: {node: n3, timer: retry}
  - deliver: {kind: prepare, from: n3, to: n1, ballot: 2.n3}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 2.n3}
  - deliver: {kind: promise, from: n1, to: n3, ballot: 2.n3, accepted: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 2.n3, accepted: 1.n2}
  - deliver: {kind: accept, from: n3, to: n1, ballot: 2.n3, value: apple}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 2.n3, value: apple}
  - deliver: {kind: accepted, from: n1, to: n3, ballot: 2.n3, value: apple}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 2.n3, value: apple}
  - await: kiwi
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: one client gets the reply that pear is chosen
  - answer: {of: kiwi, outcome: ok, value: apple, yours: false}
    fact: another client gets the reply that apple is chosen
must_happen:
  - fact: n1 reported apple with a ballot in which it had accepted nothing
    lines:
      - {event: promise_sent, node: n1, accepted.value: apple, accepted.ballot: 1.n3}
notice: >-
  The proposer orders the reports by their ballots. An acceptor must therefore
  store the accepted ballot separately from its promise, or an old value can
  outrank the chosen one.
