# yaml-language-server: $schema=schema.json
version: 1
title: Fixed ballot ranges are safe, but can block progress
predict: >-
  n1 owns the ballot numbers 0 to 999, n2 the next thousand, and n5 those from
  4000, so they never collide. n5 is killed after a majority has promised its
  ballot. Four of five nodes are up. Which of them can get a value chosen?
nodes: 5
instances: [rivals, starved]
settings:
  number_scheme: ranges
  patience_ms: 20000
  own_ballots: false
steps:
  - say: n1's Accepts will be held back, and n5 will preempt it from a higher range.
    hold: {name: accepts, from: n1, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, instance: rivals, background: true}
  - wait: {event: message_held, node: n1, instance: rivals, kind: accept, count: 5, each: to}
  - propose: {name: pear, at: n5, value: pear, instance: rivals}
  - release: {name: accepts}
  - await: apple
  - learned: {by: all, instance: rivals, value: pear}
  - say: In a second instance, n5 will complete phase 1 and then be killed.
    hold: {name: last-accepts, from: n5, kinds: accept}
  - propose: {name: kiwi, at: n5, value: kiwi, instance: starved, background: true}
  - wait: {event: message_held, node: n5, instance: starved, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, instance: starved, node: [n1, n2, n3, n4], to: n5, count: 4, each: node}
  - kill: n5
  - await: kiwi
  - say: The other four nodes, a majority, will propose one after another.
    propose: {name: lemon, at: n1, value: lemon, instance: starved}
  - propose: {name: mango, at: n2, value: mango, instance: starved}
  - propose: {name: olive, at: n3, value: olive, instance: starved}
  - propose: {name: peach, at: n4, value: peach, instance: starved}
  - say: n5 restarts, and is the only node that owns a higher ballot.
    start: n5
  - release: {name: last-accepts}
  - propose: {name: plum, at: n5, value: plum, instance: starved}
  - learned: {by: all, instance: starved, value: plum}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n5 has the higher ballot and gets its value chosen
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - answer: {of: lemon, outcome: failed, reason: 4000.n5}
    fact: n1 fails and reports the ballot that blocks it, 4000.n5
  - answer: {of: mango, outcome: failed, reason: 4000.n5}
    fact: n2 fails and reports the ballot that blocks it, 4000.n5
  - answer: {of: olive, outcome: failed, reason: 4000.n5}
    fact: n3 fails and reports the ballot that blocks it, 4000.n5
  - answer: {of: peach, outcome: failed, reason: 4000.n5}
    fact: n4 fails and reports the ballot that blocks it, 4000.n5
  - answer: {of: kiwi, outcome: unknown}
    fact: n5 was killed, so its client cannot know the outcome
  - answer: {of: plum, outcome: ok, value: plum, yours: true}
    fact: after its restart, n5 gets its value chosen
must_happen:
  - fact: each proposer took its ballot from its own range
    lines:
      - {event: prepare_sent, instance: rivals, node: n1, ballot: 0.n1}
      - {event: prepare_sent, instance: rivals, node: n5, ballot: 4000.n5}
  - fact: n1's Accept was rejected because of n5's ballot
    lines:
      - {event: nack_sent, instance: rivals, to: n1, promised: 4000.n5, request: accept}
  - fact: n5 was killed (exit code 137) with a quorum of Promises, before any Accept arrived
    lines:
      - {event: promise_received, instance: starved, node: n5, count: 3, each: source}
      - absent: {event: accept_received, instance: starved}
      - {event: node_exited, of: n5, exit_code: 137}
      - absent: {event: accept_received, instance: starved}
      - {event: node_started, node: n5}
  - fact: four nodes were up, and none learned a value
    lines:
      - {event: node_exited, of: n5, exit_code: 137}
      - absent: {event: value_learned, instance: starved}
      - {event: propose_completed, instance: starved, outcome: failed, count: 4}
      - absent: {event: value_learned, instance: starved}
      - {event: node_started, node: n5}
show:
  - {event: nack_received, instance: rivals, node: n1}
  - {event: propose_answered, instance: starved, outcome: failed, count: 4}
notice: >-
  Safety holds, but progress stops: a majority is up and cannot choose a value,
  because none of its nodes owns a ballot above the promised one. With the
  number schemes rounds and interleaved, every proposer always has a higher
  ballot.
broken_by: [number-reused]
