# yaml-language-server: $schema=schema.json
version: 1
title: A restarted proposer never reuses a ballot
predict: >-
  n1 is killed after it has sent one of its five Accepts for apple. It
  restarts, and a client asks it to propose pear. Which ballot will it use, and
  which value will its Accept carry?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n1 proposes apple, and will be killed between its first and second Accept.
    failpoint: {node: n1, point: between_sends, kind: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - exits: n1
  - await: apple
  - say: n1 restarts.
    start: n1
  - say: n1 is asked for pear, and prepares a higher ballot at n1, n2 and n3.
    hold: {name: prepares, from: n1, to: [n4, n5], kinds: prepare}
  - propose: {name: pear, at: n1, value: pear}
  - release: {name: prepares}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: unknown}
    fact: the first client cannot know whether apple was chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: the second client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: n1 was killed (exit code 137) after one acceptor accepted apple, before its second Accept
    lines:
      - {event: accept_sent, node: n1, value: apple}
      - absent: {event: accept_sent, node: n1}
      - {event: accepted_sent, value: apple, to: n1}
      - absent: {event: accept_sent, node: n1}
      - {event: failpoint_hit, node: n1}
      - {event: node_exited, of: n1, exit_code: 137}
      - {event: node_started, node: n1}
  - fact: n1 used a higher ballot after its restart than before
    lines:
      - {event: prepare_sent, node: n1, ballot: $before}
      - {event: node_started, node: n1}
      - {event: prepare_sent, node: n1, ballot: {above: $before}}
  - fact: n1 proposed apple instead of pear
    lines:
      - {event: node_started, node: n1}
      - {event: accept_sent, node: n1, value: apple, wanted: pear, reported_by: "*"}
show:
  - {event: failpoint_hit, node: n1}
  - {event: prepare_sent, node: n1, count: 2, each: ballot}
  - {event: accept_sent, node: n1, value: apple, wanted: pear}
notice: >-
  After the restart, n1 has only its disk. The disk holds the last round that
  n1 may have used, so its next ballot is new. Its own acceptor is in the
  quorum and reports apple, so n1 must propose apple again.
broken_by: [number-reused]
