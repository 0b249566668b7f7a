# yaml-language-server: $schema=schema.json
version: 1
title: Every message arrives three times
predict: >-
  Each message of each node passes three times. n1 hears of acceptance from
  itself and from n2, from each again and again, and needs three of five. Can
  three messages of one acceptor pass for three acceptors?
nodes: 5
instances: [fruit]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: Every message passes three times.
    duplicate: {name: echo, copies: 2}
  - say: n1's Accepts reach n1 and n2 only.
    hold: {name: accepts, from: n1, to: [n3, n4, n5], kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: accepted_received, node: n1, source: n1, count: 3}
  - wait: {event: accepted_received, node: n1, source: n2, cause: $reply, count: 3}
  - say: The others are asked, too.
    release: {name: accepts}
  - await: apple
  - learned: {by: all, value: apple}
  - say: Messages pass once again.
    heal: echo
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told that apple is chosen
  - learned: {by: all, value: apple}
must_happen:
  - fact: one acceptance of n2 reached n1 three times, and nothing was learned of it
    lines:
      - {event: accepted_received, node: n1, source: n2, cause: $reply}
      - absent: {event: value_learned, node: n1}
      - {event: accepted_received, node: n1, source: n2, cause: $reply}
      - absent: {event: value_learned, node: n1}
      - {event: accepted_received, node: n1, source: n2, cause: $reply}
      - absent: {event: value_learned, node: n1}
      - {event: message_released, kind: accept}
      - {event: value_learned, node: n1, value: apple}
  - fact: one request reached n2 three times, and was answered three times with one promise
    lines:
      - {event: prepare_received, node: n2, source: n1, cause: $request, count: 3}
      - {event: promise_received, node: n1, source: n2, ballot: $ballot, count: 3}
  - fact: a held message passed three times, too, when it was released
    lines:
      - {event: message_released, kind: accept, to: n3, message: $held}
      - {event: accept_received, node: n3, cause: $held, count: 3}
notice: >-
  Quorums are sets of acceptors, not numbers of messages. What an acceptor is
  asked again it answers again, from what is on its disk, and nothing is written
  for it. So a message may be sent again whenever its sender is in doubt.
broken_by: [promise-counted-twice, accepted-counted-twice]
