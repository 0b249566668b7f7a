# yaml-language-server: $schema=schema.json
version: 1
title: A proposer is killed between two of its Accepts, and comes back
predict: >-
  n1 has sent one of its five Accepts of apple when it is killed. It starts
  again and a client asks it for pear. Which number will it use, and which
  value will it push?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 is to be killed once its first Accept has arrived and before the second is sent.
    failpoint: {node: n1, point: between_sends, kind: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - exits: n1
  - await: apple
  - say: n1 starts again.
    start: n1
  - say: A client asks it for pear. It hears n1, n2 and n3, a majority.
    hold: {name: prepares, from: n1, to: [n4, n5], kinds: prepare}
  - propose: {name: pear, at: n1, value: pear}
  - release: {name: prepares}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: unknown}
    fact: the first client cannot know what became of apple
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: the second client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: n1 ended with 137 when one acceptor had apple and no second Accept had been sent
    lines:
      - {event: accept_sent, node: n1, value: apple}
      - absent: {event: accept_sent, node: n1}
      - {event: accepted_sent, value: apple, to: n1}
      - absent: {event: accept_sent, node: n1}
      - {event: failpoint_hit, node: n1}
      - {event: node_exited, of: n1, exit_code: 137}
      - {event: node_started, node: n1}
  - fact: its next number was above all that it had used
    lines:
      - {event: prepare_sent, node: n1, ballot: $before}
      - {event: node_started, node: n1}
      - {event: prepare_sent, node: n1, ballot: {above: $before}}
  - fact: it wanted pear and pushed apple
    lines:
      - {event: node_started, node: n1}
      - {event: accept_sent, node: n1, value: apple, wanted: pear, reported_by: "*"}
notice: >-
  n1 had forgotten everything but its disk: the last round that it might have
  used, and that its own acceptor had taken apple. The first makes its number
  new, the second makes its value old.
broken_by: [number-reused]
