# yaml-language-server: $schema=../schema.json
version: 1
title: A failed sync is tried again, and its success believed
variant: sync-retried
breaks: R6
manual: true
predict: >-
  The sync of n2's acceptance fails. It tries again, and the second one
  succeeds. Is the acceptance on the disk?
nodes: 3
instances: [fruit]
steps:
  - say: n1 wants apple, and n1 accepts it.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - say: The sync of n2's acceptance fails, and n2 tries again.
    disk_fault: {node: n2, fault: fail_sync}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n2 loses power, and comes back.
    power_loss: n2
  - start: n2
  - say: n3 wants pear, and n2 has nothing to report.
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
    fact: another client is told that pear is
must_happen:
  - fact: n2 called its acceptance durable after a sync had failed
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n2]]}
      - {event: state_persisted, node: n2, accepted.value: apple}
      - {event: accepted_sent, node: n2, value: apple}
  - fact: and the power loss took it
    lines:
      - {event: power_lost, node: n2}
      - {event: state_recovered, node: n2, accepted: null}
notice: >-
  After a failed sync the kernel may call the pages clean. The next sync has
  nothing to do and reports success, and the bytes are on no disk. That is why a
  correct node ends at the first failure and looks at its disk anew.
