# yaml-language-server: $schema=schema.json
version: 1
title: A late proposer cannot change a chosen value
predict: >-
  apple is chosen, but n5 has not learned that. A client asks n5 to propose
  pear, and n5 uses the highest ballot so far. What do the Promises report, and
  which value does n5 send in its Accept?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: Learn messages to n5 are held back.
    hold: {name: news, kinds: learn, to: n5}
  - say: n1 proposes apple, with no competition.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3, n4], value: apple}
    look: A majority has accepted apple in n1's ballot, so apple is chosen, but n5 has not learned that.
  - say: n5 has not learned that apple is chosen, and proposes pear.
    propose: {name: pear, at: n5, value: pear}
    look: A majority has now accepted n5's higher ballot, and its value is still apple.
  - say: The Learn messages to n5 are released, and change nothing.
    release: {name: news}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: n5 had not learned apple when it started its own ballot
    lines:
      - {event: value_learned, node: n1, value: apple}
      - absent: {event: value_learned, node: n5}
      - {event: prepare_sent, node: n5, ballot: $late}
  - fact: a Promise to n5 reported apple
    lines:
      - {event: promise_sent, to: n5, accepted.value: apple, accepted.ballot: $early}
  - fact: n5 proposed apple instead of pear
    lines:
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: "*"}
  - fact: no Accept ever carried pear
    lines:
      - {event: run_started}
      - absent: {event: accept_sent, value: pear}
      - {event: run_finished}
show:
  - {event: propose_answered, node: n1, value: apple}
  - {event: promise_received, node: n5, accepted.value: apple}
  - {event: accept_sent, node: n5, value: apple}
notice: >-
  n5's majority shares an acceptor with the majority that accepted apple, and
  that acceptor reports apple. So a higher ballot cannot override a decision:
  it can only get the same value chosen again.
broken_by: [ignore-accepted, promise-omits-accepted]
