# yaml-language-server: $schema=schema.json
version: 1
title: Paxos does not depend on message order
predict: >-
  n1's Accept overtakes its own Prepare on the way to n4 and n5, so they
  receive an Accept before they have promised anything. Do they accept it? What
  do they reply when the Prepare finally arrives?
nodes: 5
instances: [own, rivals]
settings:
  # n1 must not time out at first: a second Prepare would overtake the first.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: "n1's Accept will overtake its Prepare: n4 and n5 will accept, then promise."
    reorder: {name: overtaken, from: n1, to: [n4, n5], kinds: [prepare, accept], delay_most_ms: 20000}
  - propose: {name: apple, at: n1, value: apple, instance: own}
  - wait: {event: promise_received, instance: own, node: n1, source: [n4, n5], count: 2, each: source}
  - heal: overtaken
  - configure: {patience_ms: 300, backoff_most_ms: 200}
  - say: In a second instance, n1 and n5 compete, and half the messages are late.
    reorder: {name: mixed, percent: 50, delay_most_ms: 1000, instance: rivals}
  - propose: {name: pear, at: n1, value: pear, instance: rivals, background: true}
  - propose: {name: kiwi, at: n5, value: kiwi, instance: rivals, background: true}
  - await: [pear, kiwi]
    limit_s: 120
  - heal: mixed
  - learned: {by: all, instance: own, value: apple}
  - learned: {by: all, instance: rivals}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told that apple is chosen
  - answer: {of: pear, outcome: ok}
    fact: n1's second client is told which value is chosen
  - answer: {of: kiwi, outcome: ok}
    fact: n5's client is told which value is chosen
  - learned: {by: all, instance: own, value: apple}
must_happen:
  - fact: n4 accepted apple first, and then promised the same ballot and reported apple
    lines:
      - {event: accept_received, instance: own, node: n4, source: n1, ballot: $ballot}
      - {event: accepted_sent, instance: own, node: n4, ballot: $ballot, value: apple}
      - {event: prepare_received, instance: own, node: n4, source: n1, ballot: $ballot}
      - {event: promise_sent, instance: own, node: n4, ballot: $ballot, accepted.value: apple}
  - fact: the Accept was sent after the Prepare
    lines:
      - {event: prepare_sent, instance: own, node: n1, to: n4, ballot: $ballot}
      - {event: accept_sent, instance: own, node: n1, to: n4, ballot: $ballot}
      - {event: message_reordered, instance: own, kind: prepare, to: n4, behind: "*"}
  - fact: n1 had finished phase 1, and ignored the late Promise
    lines:
      - {event: promise_received, instance: own, node: n1, source: n4, ignored: "*"}
  - fact: messages in the second instance were reordered too
    lines:
      - {event: message_reordered, instance: rivals, behind: "*"}
  - fact: every node learned the same value in the second instance
    lines:
      - {event: value_learned, instance: rivals, value: $value, count: 5, each: node}
show:
  - {event: promise_received, instance: own, node: n1, source: n4, ignored: "*"}
  - {event: message_reordered, instance: own, kind: prepare, to: n4}
notice: >-
  Accepting a ballot also promises it, so an acceptor does not need to see the
  Prepare first. Every message carries its ballot, and the order of ballots is
  the only order that Paxos needs.
broken_by: [promise-omits-accepted]
