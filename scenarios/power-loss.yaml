# yaml-language-server: $schema=schema.json
version: 1
title: A power loss erases only what was not synced
predict: >-
  n3 crashes three times while it handles an Accept: it is killed before the
  sync, loses power before the sync, and loses power after the sync. In which
  cases is the acceptance on its disk? Does it matter when it is not?
nodes: 5
instances: [killed, unsynced, synced]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1 proposes apple. n3 will be killed before its sync, but keep the write.
    failpoint: {node: n3, point: before_sync, kind: accept, instance: killed}
  - propose: {name: apple, at: n1, value: apple, instance: killed}
  - exits: n3
  - start: n3
  - say: In a second instance, n3 will lose power there, and so lose the write.
    failpoint: {node: n3, point: before_sync, kind: accept, instance: unsynced, power: true}
  - propose: {name: pear, at: n1, value: pear, instance: unsynced}
  - exits: n3
  - start: n3
  - say: In a third instance, n3 will lose power after its sync, and keep the write.
    failpoint: {node: n3, point: after_sync, kind: accept, instance: synced, power: true}
  - hold: {name: news, kinds: learn, instance: synced}
  - propose: {name: kiwi, at: n1, value: kiwi, instance: synced}
  - exits: n3
  - wait: {event: accepted_sent, instance: synced, count: 4, each: node}
  - start: n3
  - say: All nodes lose power. n5 has not learned kiwi, and will propose lemon.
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
    fact: n5's client is told that kiwi is chosen, although every node has lost power since
  - learned: {by: all, instance: synced, value: kiwi}
must_happen:
  - fact: the kill lost nothing, because the page cache outlives a process
    lines:
      - {event: failpoint_hit, node: n3, instance: killed, power: null}
      - {event: fault_applied, fault: kill, targets: [[n3]], mechanism: failpoint}
      - {event: state_recovered, node: n3, instance: killed, accepted.value: apple}
  - fact: the power loss erased the acceptance, but n3 had not sent Accepted
    lines:
      - {event: accept_received, node: n3, instance: unsynced, value: pear}
      - absent: {event: accepted_sent, node: n3, instance: unsynced}
      - {event: failpoint_hit, node: n3, instance: unsynced, power: true}
      - {event: fault_applied, fault: power_loss, targets: [[n3]], mechanism: failpoint}
      - {event: state_recovered, node: n3, instance: unsynced, accepted: null}
  - fact: the promise that n3 had already sent survived
    lines:
      - {event: promise_sent, node: n3, instance: unsynced, ballot: $promised}
      - {event: failpoint_hit, node: n3, instance: unsynced, power: true}
      - {event: state_recovered, node: n3, instance: unsynced, promised: $promised}
  - fact: the synced acceptance survived the power loss, although n3 had not replied yet
    lines:
      - {event: state_persisted, node: n3, instance: synced, accepted.value: kiwi}
      - absent: {event: accepted_sent, node: n3, instance: synced}
      - {event: failpoint_hit, node: n3, instance: synced, power: true}
      - {event: state_recovered, node: n3, instance: synced, accepted.value: kiwi}
  - fact: all five nodes lost power, and n5 still proposed kiwi instead of lemon
    lines:
      - {event: power_lost, count: 5, each: node}
      - {event: accept_sent, node: n5, instance: synced, value: kiwi, wanted: lemon}
show:
  - {event: failpoint_hit, count: 3}
  - {event: state_recovered, node: n3, instance: unsynced, accepted: null}
  - {event: accept_sent, node: n5, instance: synced, value: kiwi}
notice: >-
  Killing a process does not reveal a missing sync, but a power loss can. An
  acceptor must sync before it replies. n3 may lose an acceptance that it has
  not reported, which is the same as if the Accept had been lost. If it had
  replied first, n1 would have counted a record that no longer exists.
broken_by: [reply-before-write, sync-lies, written-in-place]
