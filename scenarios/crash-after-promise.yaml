# yaml-language-server: $schema=schema.json
version: 1
title: A promise on disk is kept after a crash
predict: >-
  n3 writes its promise for n5's ballot to disk and is killed before it
  replies. No other node has seen that promise. After its restart, does n3
  accept a lower ballot?
nodes: 5
instances: [synced, unsynced]
settings:
  # n1 and n5 keep waiting, however long n3 takes to restart.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 proposes apple, but its Accepts will be held back.
    hold: {name: accepts, from: n1, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, instance: synced, background: true}
  - wait: {event: message_held, node: n1, instance: synced, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, node: n3, to: n1, instance: synced}
  - say: n5 prepares a higher ballot. n3 will be killed after syncing its promise.
    failpoint: {node: n3, point: after_sync, kind: prepare, instance: synced}
  - propose: {name: pear, at: n5, value: pear, instance: synced, background: true}
  - exits: n3
  - await: pear
  - say: n3 restarts and recovers its state from disk.
    start: n3
  - say: n1's old Accept to n3 is released.
    release: {name: accepts, first: 1, to: n3}
  - wait: {event: nack_sent, node: n3, to: n1, instance: synced}
  - say: In a second instance, n3 will be killed between its write and its sync.
    propose: {name: kiwi, at: n1, value: kiwi, instance: unsynced, background: true}
  - wait: {event: message_held, node: n1, instance: unsynced, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, node: n3, to: n1, instance: unsynced}
  - failpoint: {node: n3, point: before_sync, kind: prepare, instance: unsynced}
  - propose: {name: lemon, at: n5, value: lemon, instance: unsynced, background: true}
  - exits: n3
  - await: lemon
  - start: n3
  - say: The held messages are released, so every node can learn both values.
    release: {name: accepts}
  - await: [apple, kiwi]
  - learned: {by: all, instance: synced, value: pear}
  - learned: {by: all, instance: unsynced, value: lemon}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: the other four nodes chose pear without n3
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - learned: {by: all, instance: synced, value: pear}
  - learned: {by: all, instance: unsynced, value: lemon}
must_happen:
  - fact: n3 was killed (exit code 137) with its promise on disk and before it sent the Promise
    lines:
      - {event: prepare_sent, instance: synced, node: n5, ballot: $rival}
      - absent: {event: promise_sent, node: n3, instance: synced, to: n5}
      - {event: failpoint_hit, node: n3, instance: synced}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: node_started, node: n3}
      - {event: state_recovered, node: n3, instance: synced, promised: $rival}
  - fact: n3 rejected n1's old Accept because of a promise that it had never sent
    lines:
      - {event: state_recovered, node: n3, instance: synced, promised: $unheard}
      - {event: nack_sent, node: n3, to: n1, instance: synced, promised: $unheard}
  - fact: the unsynced write survived too, because a kill leaves the page cache intact
    lines:
      - {event: prepare_sent, instance: unsynced, node: n5, ballot: $second}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: unsynced, promised: $second}
show:
  - {event: failpoint_hit, count: 2}
  - {event: state_recovered, instance: synced, node: n3}
  - {event: nack_sent, instance: synced, node: n3, to: n1}
notice: >-
  An acceptor that writes before it replies can be killed at any moment: its
  disk may hold more than it has sent, but never less. The unsynced record
  survived only because the page cache outlives a process. A power loss could
  have erased it.
broken_by: [promise-forgotten]
