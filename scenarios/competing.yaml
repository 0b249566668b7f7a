# yaml-language-server: $schema=schema.json
version: 1
title: A higher ballot preempts a lower one
predict: >-
  n1 has Promises from a majority and proposes apple. Before its Accepts
  arrive, n5 prepares a higher ballot for pear. Can both values be chosen? How
  does the losing proposer find out?
nodes: 5
instances: [two, three]
settings:
  # A preempted proposer backs off long enough for the other to finish.
  backoff_base_ms: 30000
  backoff_most_ms: 30000
  patience_ms: 60000
  own_ballots: false
steps:
  - say: Every Accept is held back, so that two proposers overlap.
    hold: {name: accepts, kinds: accept}
  - say: n1 proposes apple, and asks the acceptors for Promises.
    propose: {name: apple, at: n1, value: apple, instance: two, background: true}
  - wait: {event: message_held, node: n1, instance: two, kind: accept, count: 5, each: to}
  - say: n1 has completed phase 1. n5 proposes pear with a higher ballot.
    propose: {name: pear, at: n5, value: pear, instance: two, background: true}
  - wait: {event: message_held, node: n5, instance: two, kind: accept, count: 5, each: to}
  - say: n1's Accepts are released first, but their ballot is now too low.
    release: {name: accepts, first: 5}
  - wait: {event: nack_received, node: n1, instance: two, hopeless: true}
  - say: n5's Accepts are released.
    release: {name: accepts, first: 5}
  - await: [apple, pear]
  - learned: {by: all, instance: two, value: pear}
    look: pear is chosen, and no acceptor has accepted apple, although n1 completed phase 1 first.
  - say: In a second instance, n1, n3 and n5 will propose kiwi, lemon and mango.
    propose: {name: kiwi, at: n1, value: kiwi, instance: three, background: true}
  - wait: {event: message_held, node: n1, instance: three, kind: accept, count: 5, each: to}
  - propose: {name: lemon, at: n3, value: lemon, instance: three, background: true}
  - wait: {event: message_held, node: n3, instance: three, kind: accept, count: 5, each: to}
  - propose: {name: mango, at: n5, value: mango, instance: three, background: true}
  - wait: {event: message_held, node: n5, instance: three, kind: accept, count: 5, each: to}
  - say: All fifteen Accepts are released at once.
    release: {name: accepts}
  - wait: {event: nack_received, instance: three, node: [n1, n3], count: 2, each: node}
  - await: [kiwi, lemon, mango]
  - learned: {by: all, instance: three, value: mango}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n5's client is told that its value, pear, is chosen
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - answer: {of: kiwi, outcome: ok, value: mango, yours: false}
    fact: n1's second client is told that mango is chosen and its kiwi is not
  - answer: {of: lemon, outcome: ok, value: mango, yours: false}
    fact: n3's client is told that mango is chosen and its lemon is not
  - learned: {by: all, instance: two, value: pear}
  - learned: {by: all, instance: three, value: mango}
must_happen:
  - fact: two ballots started before a value was learned
    lines:
      - {event: prepare_sent, instance: two, node: n1, ballot: $first}
      - {event: prepare_sent, instance: two, node: n5, ballot: {above: $first}}
      - {event: value_learned, instance: two}
  - fact: an acceptor that had promised n5's ballot rejected n1's Accept
    lines:
      - {event: promise_sent, instance: two, to: n5, ballot: $rival}
      - {event: nack_sent, instance: two, to: n1, promised: $rival, request: accept}
  - fact: three ballots started before a value was learned
    lines:
      - {event: prepare_sent, instance: three, node: n1, ballot: $one}
      - {event: prepare_sent, instance: three, node: n3, ballot: {above: $one}}
      - {event: prepare_sent, instance: three, node: n5, ballot: {above: $one}}
      - {event: value_learned, instance: three}
  - fact: both proposers with lower ballots received a Nack
    lines:
      - {event: nack_received, instance: three, node: [n1, n3], count: 2, each: node}
show:
  - {event: accept_sent, instance: two, node: n1, value: apple}
  - {event: nack_received, instance: two, node: n1}
  - {event: propose_answered, instance: two, node: n1, value: pear}
  - {event: nack_received, instance: three, count: 2, each: node}
notice: >-
  Promises from a majority do not reserve the decision: a higher ballot can
  still preempt them. Both proposers completed phase 1, but only the highest
  ballot was accepted. The losing proposer still answers its client, with the
  value that was chosen.
broken_by: [accept-below-promise]
