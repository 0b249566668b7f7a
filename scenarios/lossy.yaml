# yaml-language-server: $schema=schema.json
version: 1
title: Lost messages cost time, never safety
predict: >-
  A quarter of all messages are lost, and the rest take up to 40 ms. n1
  proposes apple and n5 proposes pear. Can a lost or late message cause a wrong
  decision? What does it cost?
nodes: 5
instances: [fruit]
settings: {patience_ms: 200, backoff_most_ms: 200}
steps:
  - say: Every link drops and delays messages.
    drop: {name: loss, percent: 25}
  - delay: {name: lag, delay_ms: 5, delay_most_ms: 40}
  - say: "n1 and n5 will compete: n1 for apple, and n5 for pear."
    propose: {name: apple, at: n1, value: apple, background: true}
  - propose: {name: pear, at: n5, value: pear, background: true}
  - await: [apple, pear]
    limit_s: 120
  - wait: {event: message_dropped, count: 3}
    limit_s: 120
  - say: The links stop dropping and delaying messages.
    heal: all
  - learned: {by: all}
expectations:
  - answer: {of: apple, outcome: ok}
    fact: n1's client is told which value is chosen
  - answer: {of: pear, outcome: ok}
    fact: n5's client is told which value is chosen
must_happen:
  - fact: some Paxos messages were lost
    lines:
      - {event: message_dropped, rule: loss, kind: [prepare, promise, accept, accepted], instance: fruit}
  - fact: other messages were delayed
    lines:
      - {event: message_delayed, rule: lag, instance: fruit}
  - fact: every node learned the same value
    lines:
      - {event: value_learned, value: $value, count: 5, each: node}
show:
  - {event: message_dropped, kind: [prepare, promise, accept, accepted]}
  - {event: propose_answered, count: 2}
notice: >-
  A lost message can cost time: a proposer with too few replies times out and
  retries with a higher ballot. It never costs safety, because no node
  concludes anything from a missing reply.
broken_by: [small-quorum]
