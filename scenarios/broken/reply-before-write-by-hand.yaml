# yaml-language-server: $schema=../schema.json
version: 1
title: Replying before writing loses a chosen value
variant: reply-before-write
breaks: R6
manual: true
predict: >-
  n2 sends Accepted for apple, and loses power before the record is on disk. n1
  counts two of three acceptances. What does n2 report to the next proposer
  after it restarts?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, and n1 and n2 will promise.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: n2 will lose power right after it sends Accepted.
    failpoint: {node: n2, point: after_reply, kind: accept, power: true}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - exits: n2
  - say: The reply will arrive, and n1 will tell its client that apple is chosen.
    deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n2 restarts. n3 will propose pear, and n2 will report no accepted value.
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
    fact: another client is told that pear is chosen
must_happen:
  - fact: n2 sent Accepted, but after its restart it neither recovered nor reported apple
    lines:
      - {event: accepted_sent, node: n2, value: apple}
      - {event: failpoint_hit, node: n2, power: true}
      - {event: fault_applied, fault: power_loss, targets: [[n2]]}
      - {event: state_recovered, node: n2, accepted: null}
      - {event: promise_sent, node: n2, to: n3, accepted: null}
notice: >-
  A kill at the same moment would have had the same effect, because the record
  had not even been written. A restart can recover only what was on disk, so
  the write must come before the reply.
