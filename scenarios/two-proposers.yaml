# yaml-language-server: $schema=schema.json
version: 1
title: A majority of Promises does not reserve the decision
predict: >-
  n1 has a majority of Promises for its ballot. Before its Accepts arrive, n5
  prepares a higher ballot. Which value is chosen, and what does n1 tell its client?
nodes: 5
instances: [fruit]
settings:
  # The proposer that loses waits long enough for the other one to finish.
  backoff_base_ms: 30000
  backoff_most_ms: 30000
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 starts phase 1. The network will hold its Accepts back.
    hold: {name: accepts, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
  - say: n1 has completed phase 1. Now n5 starts it with a higher ballot.
    propose: {name: pear, at: n5, value: pear, background: true}
  - wait: {event: message_held, node: n5, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, to: n5, count: 5, each: node}
  - say: n1's Accepts are released, too late. n5's will follow.
    release: {name: accepts, from: n1, first: 5}
  - wait: {event: nack_received, node: n1, count: 5, each: source}
  - release: {name: accepts}
  - await: [apple, pear]
  - learned: {by: all, value: pear}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n5's client gets the reply that its value, pear, is chosen
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client gets the reply that pear is chosen, not apple
must_happen:
  - fact: an acceptor that had promised n5's ballot rejected n1's Accept
    lines:
      - {event: promise_sent, to: n5, ballot: $higher}
      - {event: nack_sent, to: n1, promised: $higher, request: accept}
show:
  - {event: accept_sent, node: n1, value: apple}
  - {event: nack_received, node: n1}
  - {event: propose_answered, node: n1, value: pear}
notice: >-
  The higher ballot won because no Promise reported apple. If a majority had
  accepted n1's ballot first, n5 would have had to propose apple.
broken_by: [accept-below-promise]
