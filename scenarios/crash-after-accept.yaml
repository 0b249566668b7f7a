# yaml-language-server: $schema=schema.json
version: 1
title: A value can be chosen before any node knows it
predict: >-
  n1, n2 and n3 receive an Accept for apple. n3 writes it to disk and is killed
  before it replies, so apple is chosen and nobody knows it yet. Then n5
  proposes pear to n3, n4 and n5. Which value will n5 learn?
nodes: 5
instances: [synced, unsynced]
settings:
  # n1 keeps waiting for a third Accepted, however long n3 takes to restart.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1's Accepts will reach n1, n2 and n3. n3 will be killed after its sync.
    hold: {name: accepts, from: n1, to: [n4, n5], kinds: accept}
  - failpoint: {node: n3, point: after_sync, kind: accept, instance: synced}
  - propose: {name: apple, at: n1, value: apple, instance: synced, background: true}
  - exits: n3
  - wait: {event: accepted_received, node: n1, instance: synced, source: [n1, n2], count: 2, each: source}
  - say: n3 restarts and recovers its state from disk.
    start: n3
  - say: n5 has not seen apple, and proposes pear to n3, n4 and n5.
    hold: {name: prepares, from: n5, to: [n1, n2], kinds: prepare}
  - propose: {name: pear, at: n5, value: pear, instance: synced}
  - say: In a second instance, n3 will be killed between its write and its sync.
    failpoint: {node: n3, point: before_sync, kind: accept, instance: unsynced}
  - propose: {name: kiwi, at: n1, value: kiwi, instance: unsynced, background: true}
  - exits: n3
  - wait: {event: accepted_received, node: n1, instance: unsynced, source: [n1, n2], count: 2, each: source}
  - start: n3
  - propose: {name: lemon, at: n5, value: lemon, instance: unsynced}
  - say: The held messages are released, so every node can learn both values.
    release: {name: accepts}
  - release: {name: prepares}
  - await: [apple, kiwi]
  - learned: {by: all, instance: synced, value: apple}
  - learned: {by: all, instance: unsynced, value: kiwi}
expectations:
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - answer: {of: lemon, outcome: ok, value: kiwi, yours: false}
    fact: n5's second client is told that kiwi is chosen and its lemon is not
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is eventually told that its value, apple, is chosen
  - learned: {by: all, instance: synced, value: apple}
  - learned: {by: all, instance: unsynced, value: kiwi}
must_happen:
  - fact: n3 was killed (exit code 137) with apple on disk and before it sent Accepted
    lines:
      - {event: accept_sent, instance: synced, node: n1, ballot: $ballot, value: apple}
      - absent: {event: accepted_sent, node: n3, instance: synced}
      - {event: failpoint_hit, node: n3, instance: synced}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: synced, accepted.value: apple, accepted.ballot: $ballot}
  - fact: no node had learned apple when n5 proposed it
    lines:
      - {event: node_exited, of: n3, exit_code: 137}
      - absent: {event: value_learned, instance: synced}
      - {event: accept_sent, instance: synced, node: n5, value: apple, wanted: pear, reported_by: n3}
  - fact: the unsynced write survived too, because a kill leaves the page cache intact
    lines:
      - {event: failpoint_hit, node: n3, instance: unsynced}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: unsynced, accepted.value: kiwi}
show:
  - {event: failpoint_hit, count: 2}
  - {event: state_recovered, instance: synced, accepted.value: apple}
  - {event: accept_sent, instance: synced, node: n5, value: apple}
notice: >-
  A value is chosen when a majority has accepted it in the same ballot, whether
  or not any node knows that. Only n3's disk carried apple to n5's majority. If
  n3 replied first and wrote later, a kill could erase an acceptance that the
  proposer had already counted.
broken_by: [reply-before-write, promise-omits-accepted]
