# yaml-language-server: $schema=../schema.json
version: 1
title: Retrying a failed sync can lose data
variant: sync-retried
breaks: R6
manual: true
predict: >-
  The sync of n2's acceptance fails. n2 retries, and the second sync succeeds.
  Is the acceptance on disk?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, and will be the first to accept it.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: The sync of n2's acceptance will fail, and n2 will retry it.
    disk_fault: {node: n2, fault: fail_sync}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n2 loses power, and will restart.
    power_loss: n2
  - start: n2
  - say: n3 proposes pear, and n2 will report no accepted value.
    propose: {name: pear, at: n3, value: pear}
  - deliver: {kind: prepare, from: n3, to: n2, ballot: 1.n3}
  - deliver: {kind: prepare, from: n3, to: n3, ballot: 1.n3}
  - deliver: {kind: promise, from: n2, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: promise, from: n3, to: n3, ballot: 1.n3, accepted: none}
  - deliver: {kind: accept, from: n3, to: n2, ballot: 1.n3, value: pear}
  - deliver: {kind: accept, from: n3, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n2, to: n3, ballot: 1.n3, value: pear}
  - deliver: {kind: accepted, from: n3, to: n3, ballot: 1.n3, value: pear}
  - await: pear
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: one client is told that apple is chosen
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: another client is told that pear is chosen
must_happen:
  - fact: n2 logged its acceptance as synced after a sync had failed
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n2]]}
      - {event: state_persisted, node: n2, accepted.value: apple}
      - {event: accepted_sent, node: n2, value: apple}
  - fact: the power loss erased the acceptance
    lines:
      - {event: power_lost, node: n2}
      - {event: state_recovered, node: n2, accepted: null}
notice: >-
  After a failed sync, the kernel may mark the pages as clean. The next sync
  then has nothing to do and reports success, although the bytes never reached
  the disk. So a correct node exits at the first failure. When it restarts, it
  writes its last segment to a new file and syncs that.
