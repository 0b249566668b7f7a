# yaml-language-server: $schema=schema.json
version: 1
title: Messages are lost and late
predict: >-
  A quarter of all messages is lost, the others take up to 40 ms. n1 wants
  apple. Can a lost or late message make a wrong decision? What can it cost?
nodes: 5
instances: [fruit]
settings: {patience_ms: 200, backoff_most_ms: 200}
steps:
  - say: Every link loses and delays.
    drop: {name: loss, percent: 25}
  - delay: {name: lag, delay_ms: 5, delay_most_ms: 40}
  - say: n1 wants apple, n5 wants pear.
    propose: {name: apple, at: n1, value: apple, background: true}
  - propose: {name: pear, at: n5, value: pear, background: true}
  - await: [apple, pear]
    limit_s: 40
  - wait: {event: message_dropped, count: 3}
    limit_s: 40
  - say: The links are good again.
    heal: all
  - learned: {by: all}
expectations:
  - answer: {of: apple, outcome: ok}
    fact: n1's client is told which value is chosen
  - answer: {of: pear, outcome: ok}
    fact: n5's client is told which value is chosen
must_happen:
  - fact: messages of the protocol were lost
    lines:
      - {event: message_dropped, rule: loss, kind: [prepare, promise, accept, accepted], instance: fruit}
  - fact: others were late
    lines:
      - {event: message_delayed, rule: lag, instance: fruit}
  - fact: every node learned one and the same value
    lines:
      - {event: value_learned, value: $value, count: 5, each: node}
notice: >-
  A lost message costs time: a proposer waits, tries a higher number, and asks
  everybody again. It never costs safety, for nothing is concluded from silence.
broken_by: [small-quorum]
