# yaml-language-server: $schema=../schema.json
version: 1
title: The reply is out, the power goes, and the record was never written
variant: reply-before-write
breaks: R6
manual: true
predict: >-
  n2 tells n1 that it has accepted apple, and loses power before the record is
  on its disk. n1 counts two acceptances of three. What does n2 know when it is
  back, and whom does it help then?
nodes: 3
instances: [fruit]
steps:
  - say: n1 wants apple, and has promises of itself and n2.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n2 is to lose power once its reply is out.
    failpoint: {node: n2, point: after_reply, kind: accept, power: true}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - exits: n2
  - say: The reply arrives, and n1 tells its client that apple is chosen.
    deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n2 is back. n3 wants pear, and n2 has nothing to report.
    start: n2
  - propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - await: pear
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is
must_happen:
  - fact: n2's acceptance was out, and came back neither from its disk nor as a report
    lines:
      - {event: accepted_sent, node: n2, value: apple}
      - {event: failpoint_hit, node: n2, power: true}
      - {event: fault_applied, fault: power_loss, targets: [[n2]]}
      - {event: state_recovered, node: n2, accepted: null}
      - {event: promise_sent, node: n2, to: n3, accepted: null}
notice: >-
  A plain kill at the same moment would have done the same here, for the record
  was not even written. What the disk has not got when the reply is out, no
  restart brings back.
