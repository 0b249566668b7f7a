# yaml-language-server: $schema=schema.json
version: 1
title: A proposer adopts the highest-ballot value reported
predict: >-
  Only n1 has accepted apple, in a low ballot. Only n2 has accepted pear, in a
  higher ballot. Neither value is chosen. A client asks n5 to propose cherry,
  and both n1 and n2 reply to its Prepare. Which of the three values does n5
  send in its Accept?
nodes: 5
instances: [fruit]
settings:
  # n1 and n2 wait instead of retrying.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 proposes apple, but its Accept will reach only n1.
    hold: {name: apple-accepts, from: n1, to: [n2, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: accepted_sent, node: n1, value: apple}
  - say: n2 proposes pear without asking n1. Its Accept will reach only n2.
    hold: {name: pear-prepare, from: n2, to: n1, kinds: prepare}
  - hold: {name: pear-accepts, from: n2, to: [n1, n3, n4, n5], kinds: accept}
  - propose: {name: pear, at: n2, value: pear, background: true}
  - wait: {event: accepted_sent, node: n2, value: pear}
  - say: n5 proposes cherry, and will get Promises from n1, n2 and n5.
    hold: {name: cherry-prepares, from: n5, to: [n3, n4], kinds: prepare}
  - propose: {name: cherry, at: n5, value: cherry}
  - say: The held messages are released, too late to change the result.
    release: {name: apple-accepts}
  - release: {name: pear-prepare}
  - release: {name: pear-accepts}
  - release: {name: cherry-prepares}
  - await: [apple, pear]
  - learned: {by: all, value: pear}
expectations:
  - answer: {of: cherry, outcome: ok, value: pear, yours: false}
    fact: n5's client is told that pear is chosen and its cherry is not
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n2's client is told that its value, pear, is chosen
  - learned: {by: all, value: pear}
must_happen:
  - fact: before n5 started, n1 had accepted apple and n2 had accepted pear in a higher ballot
    lines:
      - {event: accepted_sent, node: n1, value: apple, ballot: $low}
      - {event: accepted_sent, node: n2, value: pear, ballot: {above: $low}}
      - {event: prepare_sent, node: n5}
  - fact: the Promises to n5 reported both values
    lines:
      - {event: promise_received, node: n5, accepted.value: [apple, pear], count: 2, each: accepted.value}
      - {event: accept_sent, node: n5}
  - fact: n5 proposed pear instead of cherry, because n2 reported pear
    lines:
      - {event: accept_sent, node: n5, value: pear, wanted: cherry, reported_by: n2}
  - fact: no Accept ever carried cherry
    lines:
      - {event: run_started}
      - absent: {event: accept_sent, value: cherry}
      - {event: run_finished}
show:
  - {event: promise_received, node: n5, accepted.value: apple}
  - {event: promise_received, node: n5, accepted.value: pear}
  - {event: accept_sent, node: n5, value: pear}
notice: >-
  Nothing was chosen yet, but a proposer hears from only a majority and must
  allow for a value that was chosen without its knowledge. The value of the
  highest reported ballot is always safe: if a lower ballot had chosen a value,
  the highest one would carry that value too.
broken_by: [ignore-accepted]
