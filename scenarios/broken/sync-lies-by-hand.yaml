# yaml-language-server: $schema=../schema.json
version: 1
title: Only a power loss exposes a sync that does nothing
variant: sync-lies
breaks: R6
manual: true
predict: >-
  n1 and n2 accept apple, but in this variant a sync reports success without
  writing to disk. n1 is killed and restarts; n2 loses power and restarts.
  Which of the two still has its acceptance?
nodes: 3
instances: [fruit]
steps:
  - say: n1 proposes apple, and n1 and n2 will accept it.
    propose: {name: apple, at: n1, value: apple}
  - deliver: {kind: prepare, from: n1, to: n1, ballot: 1.n1}
  - deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
  - deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none}
  - deliver: {kind: accept, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accept, from: n1, to: n2, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n1, to: n1, ballot: 1.n1, value: apple}
  - deliver: {kind: accepted, from: n2, to: n1, ballot: 1.n1, value: apple}
  - await: apple
  - say: n1 is killed, and will restart with everything that it wrote.
    kill: n1
  - start: n1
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
  - fact: the kill lost nothing
    lines:
      - {event: fault_applied, fault: kill, targets: [[n1]]}
      - {event: state_recovered, node: n1, accepted.value: apple}
  - fact: the power loss erased a record that n2 had logged as synced
    lines:
      - {event: state_persisted, node: n2, accepted.value: apple}
      - {event: power_lost, node: n2}
      - absent: {event: state_recovered, node: n2}
      - {event: promise_sent, node: n2, to: n3, accepted: null}
notice: >-
  A test that only kills processes never finds this bug, because the page cache
  outlives a process. It shows only when unsynced bytes are really lost.
