# yaml-language-server: $schema=schema.json
version: 1
title: Persist before you reply, beside a kill that loses nothing
predict: >-
  n3 is ended three times with an acceptance on its way: twice between the
  write and its sync, once after the sync. Once it is killed, twice it loses
  power. When is the acceptance on its disk, and who misses it where it is not?
nodes: 5
instances: [killed, unsynced, synced]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n3 is to be killed between the write of its acceptance and the sync.
    failpoint: {node: n3, point: before_sync, kind: accept, instance: killed}
  - propose: {name: apple, at: n1, value: apple, instance: killed}
  - exits: n3
  - start: n3
  - say: The same again, but n3 loses power. What was not synced is gone.
    failpoint: {node: n3, point: before_sync, kind: accept, instance: unsynced, power: true}
  - propose: {name: pear, at: n1, value: pear, instance: unsynced}
  - exits: n3
  - start: n3
  - say: And again, but n3 loses power when the sync is done and its reply is not out.
    failpoint: {node: n3, point: after_sync, kind: accept, instance: synced, power: true}
  - hold: {name: news, kinds: learn, instance: synced}
  - propose: {name: kiwi, at: n1, value: kiwi, instance: synced}
  - exits: n3
  - wait: {event: accepted_sent, instance: synced, count: 4, each: node}
  - start: n3
  - say: All five lose power at once. Then n5, which never heard of kiwi, wants lemon.
    power_loss: all
  - start: all
  - propose: {name: lemon, at: n5, value: lemon, instance: synced}
  - release: {name: news}
  - learned: {by: all, instance: killed, value: apple}
  - learned: {by: all, instance: unsynced, value: pear}
  - learned: {by: all, instance: synced, value: kiwi}
expectations:
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: n1's client is told that pear is chosen, without n3
  - answer: {of: lemon, outcome: ok, value: kiwi, yours: false}
    fact: n5's client is told that kiwi was chosen, though everybody has lost power since
  - learned: {by: all, instance: synced, value: kiwi}
must_happen:
  - fact: the kill lost nothing, for the page cache outlives a process
    lines:
      - {event: failpoint_hit, node: n3, instance: killed, power: null}
      - {event: fault_applied, fault: kill, targets: [[n3]], mechanism: failpoint}
      - {event: state_recovered, node: n3, instance: killed, accepted.value: apple}
  - fact: the power loss took the acceptance, and nobody had been told of it
    lines:
      - {event: accept_received, node: n3, instance: unsynced, value: pear}
      - absent: {event: accepted_sent, node: n3, instance: unsynced}
      - {event: failpoint_hit, node: n3, instance: unsynced, power: true}
      - {event: fault_applied, fault: power_loss, targets: [[n3]], mechanism: failpoint}
      - {event: state_recovered, node: n3, instance: unsynced, accepted: null}
  - fact: the promise that it had sent before was there
    lines:
      - {event: promise_sent, node: n3, instance: unsynced, ballot: $promised}
      - {event: failpoint_hit, node: n3, instance: unsynced, power: true}
      - {event: state_recovered, node: n3, instance: unsynced, promised: $promised}
  - fact: what was synced no power loss took, though its reply was not out
    lines:
      - {event: state_persisted, node: n3, instance: synced, accepted.value: kiwi}
      - absent: {event: accepted_sent, node: n3, instance: synced}
      - {event: failpoint_hit, node: n3, instance: synced, power: true}
      - {event: state_recovered, node: n3, instance: synced, accepted.value: kiwi}
  - fact: all five lost power, and their disks carried kiwi to n5
    lines:
      - {event: power_lost, count: 5, each: node}
      - {event: accept_sent, node: n5, instance: synced, value: kiwi, wanted: lemon}
notice: >-
  A kill is no test of a disk. What counts is what a sync has brought there
  before a reply left: n3 may lose an acceptance that nobody knows of, and is
  then an acceptor that was never asked. Had it replied first, n1 would have
  counted on a record that is gone.
broken_by: [reply-before-write, sync-lies, written-in-place]
