# yaml-language-server: $schema=schema.json
version: 1
title: One proposer gets a value chosen in two phases
predict: >-
  n1 proposes apple. How many round trips to a majority does it need, and how
  many acceptors must have apple on disk before it is chosen?
nodes: 5
instances: [fruit]
steps:
  - say: A client asks n1 to propose apple.
    propose: {name: apple, at: n1, value: apple}
  - say: Every node learns that apple is chosen.
    learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: the client is told that its value, apple, is chosen
  - learned: {by: all, value: apple}
    fact: every node learned apple
must_happen:
  - fact: n1 received Promises from three acceptors before it sent an Accept
    lines:
      - {event: prepare_sent, node: n1, ballot: $ballot}
      - {event: promise_received, node: n1, ballot: $ballot, count: 3, each: source}
      - {event: accept_sent, node: n1, ballot: $ballot, value: apple}
  - fact: three acceptors had apple on disk before any node learned it
    lines:
      - {event: state_persisted, accepted.value: apple, count: 3, each: node}
      - {event: value_learned, value: apple}
  - fact: an acceptor wrote its promise to disk before it sent the Promise
    lines:
      - {event: state_persisted, node: n2, record: acceptor, promised: $ballot}
      - {event: promise_sent, node: n2, ballot: $ballot}
show:
  - {event: prepare_sent, node: n1}
  - {event: promise_received, count: 3}
  - {event: accept_sent, value: apple}
  - {event: accepted_received, count: 3}
  - {event: propose_answered, value: apple}
notice: >-
  Paxos has two phases: a majority promises, then a majority accepts. Each
  acceptor writes to disk before it replies. A value is chosen as soon as a
  majority has accepted it in the same ballot; n1 is only the first to learn
  that.
broken_by: [reply-before-write]
