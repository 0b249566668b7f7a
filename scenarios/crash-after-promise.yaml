# yaml-language-server: $schema=schema.json
version: 1
title: An acceptor is killed after it wrote its promise and before it gave it
predict: >-
  n3 has written down that it promises n5's number, and is killed before its
  reply. Nobody has heard the promise. May n3, back from the disk, accept
  something below it?
nodes: 5
instances: [synced, unsynced]
settings:
  # n1 and n5 wait, however long n3 takes to come back.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 gets its promises for apple; the gates hold its Accepts.
    hold: {name: accepts, from: n1, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, instance: synced, background: true}
  - wait: {event: message_held, node: n1, instance: synced, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, node: n3, to: n1, instance: synced}
  - say: n5 prepares a higher number. n3 is to be killed once its promise is on disk.
    failpoint: {node: n3, point: after_sync, kind: prepare, instance: synced}
  - propose: {name: pear, at: n5, value: pear, instance: synced, background: true}
  - exits: n3
  - await: pear
  - say: n3 comes back and reads its disk.
    start: n3
  - say: n1's old Accept reaches n3 only now.
    release: {name: accepts, first: 1, to: n3}
  - wait: {event: nack_sent, node: n3, to: n1, instance: synced}
  - say: "The same again, but n3 is killed between the write and its sync."
    propose: {name: kiwi, at: n1, value: kiwi, instance: unsynced, background: true}
  - wait: {event: message_held, node: n1, instance: unsynced, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, node: n3, to: n1, instance: unsynced}
  - failpoint: {node: n3, point: before_sync, kind: prepare, instance: unsynced}
  - propose: {name: lemon, at: n5, value: lemon, instance: unsynced, background: true}
  - exits: n3
  - await: lemon
  - start: n3
  - say: All that was held goes on, and everybody learns.
    release: {name: accepts}
  - await: [apple, kiwi]
  - learned: {by: all, instance: synced, value: pear}
  - learned: {by: all, instance: unsynced, value: lemon}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: the other four chose pear without n3
  - answer: {of: apple, outcome: ok, value: pear, yours: false}
    fact: n1's client is told that pear is chosen and its apple is not
  - learned: {by: all, instance: synced, value: pear}
  - learned: {by: all, instance: unsynced, value: lemon}
must_happen:
  - fact: n3's promise was on disk, its process ended with 137, and no promise had left
    lines:
      - {event: prepare_sent, instance: synced, node: n5, ballot: $rival}
      - absent: {event: promise_sent, node: n3, instance: synced, to: n5}
      - {event: failpoint_hit, node: n3, instance: synced}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: node_started, node: n3}
      - {event: state_recovered, node: n3, instance: synced, promised: $rival}
  - fact: n3 refused n1's old Accept because of a promise that nobody had heard
    lines:
      - {event: state_recovered, node: n3, instance: synced, promised: $unheard}
      - {event: nack_sent, node: n3, to: n1, instance: synced, promised: $unheard}
  - fact: what was written and not synced was there as well, for a kill leaves the page cache
    lines:
      - {event: prepare_sent, instance: unsynced, node: n5, ballot: $second}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: unsynced, promised: $second}
notice: >-
  An acceptor that writes before it replies can be killed at any moment: it may
  know more than it said, never less. That the unsynced record was there too is
  the page cache's doing: a kill is no power loss.
broken_by: [promise-forgotten]
