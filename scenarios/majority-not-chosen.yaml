# yaml-language-server: $schema=schema.json
version: 1
title: A majority has the value, but it is not chosen
predict: >-
  n1 and n2 accept apple. n3 accepts pear in a higher ballot, and then n4
  accepts apple in a still higher one. Three of five acceptors now have apple
  on disk. Can pear still be chosen?
nodes: 5
instances: [fruit]
settings:
  # n1, n3 and n4 wait instead of retrying.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 proposes apple, but its Accepts will reach only n1 and n2.
    hold: {name: n1-accepts, from: n1, to: [n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: promise_sent, to: n1, count: 5, each: node}
  - wait: {event: accepted_received, node: n1, count: 2, each: source}
  - say: n3 proposes pear to n3, n4 and n5. Only n3 will accept it.
    hold: {name: n3-prepares, from: n3, to: [n1, n2], kinds: prepare}
  - hold: {name: n3-accepts, from: n3, to: [n1, n2, n4, n5], kinds: accept}
  - propose: {name: pear, at: n3, value: pear, background: true}
  - wait: {event: accepted_received, node: n3}
  - say: n4 will adopt apple from n2's Promise, and only n4 will accept this ballot.
    hold: {name: n4-prepares, from: n4, to: [n1, n3], kinds: prepare}
  - hold: {name: n4-accepts, from: n4, to: [n1, n2, n3, n5], kinds: accept}
  - propose: {name: kiwi, at: n4, value: kiwi, background: true}
  - wait: {event: accepted_received, node: n4}
  - say: n1, n2 and n4 now have apple. n5 will get Promises from n1, n3 and n5.
    hold: {name: n5-prepares, from: n5, to: [n2, n4], kinds: prepare}
  - propose: {name: cherry, at: n5, value: cherry}
  - wait: {event: accepted_sent, to: n5, count: 5, each: node}
  - await: [apple, pear, kiwi]
  - learned: {by: all, value: pear}
  - say: The held messages are released, too late to change the result.
    release: {name: n1-accepts}
  - release: {name: n3-prepares}
  - release: {name: n3-accepts}
  - release: {name: n4-prepares}
  - release: {name: n4-accepts}
  - release: {name: n5-prepares}
expectations:
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client gets the reply that pear is chosen, not apple
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n3's client gets the reply that its value, pear, is chosen
  - learned: {by: all, value: pear}
must_happen:
  - fact: three of five acceptors had apple on disk, from two different ballots
    lines:
      - {event: accepted_sent, node: [n1, n2], value: apple, ballot: $low, count: 2, each: node}
      - absent: {event: accepted_sent, node: [n1, n2], value: pear}
      - {event: accepted_sent, node: n4, value: apple, ballot: {above: $low}}
      - {event: prepare_sent, node: n5}
  - fact: n5 had to propose pear, the value of the highest ballot reported to it
    lines:
      - {event: promise_received, node: n5, accepted.value: [apple, pear], count: 2, each: accepted.value}
      - {event: accept_sent, node: n5, value: pear, wanted: cherry, reported_by: n3}
  - fact: no node ever learned apple
    lines:
      - {event: run_started}
      - absent: {event: value_learned, value: apple}
      - {event: run_finished}
show:
  - {event: accept_sent, node: n4, value: apple}
  - {event: promise_received, node: n5, accepted.value: pear}
  - {event: accept_sent, node: n5, value: pear}
notice: >-
  A value is chosen only when a majority has accepted it in the same ballot.
  apple had two acceptances in one ballot and one in another, and pear's ballot
  lay between them. n5 did not hear from n4, so its highest report was pear.
broken_by: [ignore-accepted, lowest-report]
