# yaml-language-server: $schema=schema.json
version: 1
title: Two values accepted, neither chosen; a third proposer must take the higher one
predict: >-
  n1 alone has accepted apple at a low ballot, n2 alone has accepted pear at a
  higher one. Neither is chosen. n5 wants cherry, and hears both n1 and n2.
  Which of the three values does it push?
nodes: 5
instances: [fruit]
settings:
  # n1 and n2 wait instead of trying again.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 proposes apple. The gates let its Accept pass to itself alone.
    hold: {name: apple-accepts, from: n1, to: [n2, n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: accepted_sent, node: n1, value: apple}
  - say: n2 proposes pear, and does not hear n1. Its Accept, too, reaches itself alone.
    hold: {name: pear-prepare, from: n2, to: n1, kinds: prepare}
  - hold: {name: pear-accepts, from: n2, to: [n1, n3, n4, n5], kinds: accept}
  - propose: {name: pear, at: n2, value: pear, background: true}
  - wait: {event: accepted_sent, node: n2, value: pear}
  - say: n5 wants cherry, and hears n1, n2 and itself.
    hold: {name: cherry-prepares, from: n5, to: [n3, n4], kinds: prepare}
  - propose: {name: cherry, at: n5, value: cherry}
  - say: All that was held goes on; it is too late to matter.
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
  - fact: before n5 began, one acceptor had apple and one had pear, at a higher ballot
    lines:
      - {event: accepted_sent, node: n1, value: apple, ballot: $low}
      - {event: accepted_sent, node: n2, value: pear, ballot: {above: $low}}
      - {event: prepare_sent, node: n5}
  - fact: n5 heard of both
    lines:
      - {event: promise_received, node: n5, accepted.value: [apple, pear], count: 2, each: accepted.value}
      - {event: accept_sent, node: n5}
  - fact: n5 wanted cherry and pushed pear, because n2 reported it
    lines:
      - {event: accept_sent, node: n5, value: pear, wanted: cherry, reported_by: n2}
  - fact: nobody was ever asked to accept cherry
    lines:
      - {event: run_started}
      - absent: {event: accept_sent, value: cherry}
      - {event: run_finished}
notice: >-
  Nothing was chosen, and n5 could not know that: apple or pear might have had
  a majority among those it did not hear. The highest number is the only safe
  choice, for what it carries is bound to whatever was chosen below it.
broken_by: [ignore-accepted]
