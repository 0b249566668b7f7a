# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Manual delivery
nodes: 3
manual: true
steps:
- put: {key: fruit, value: apple, at: n1, name: apple}
- deliver: {kind: prepare, from: n1, to: n2, slot: 1, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, slot: 1, ballot: 1.n1}
- deliver: {kind: prepare, from: n1, to: n3, slot: 1, ballot: 1.n1}
- deliver: {kind: promise, from: n3, to: n1, slot: 1, ballot: 1.n1}
- deliver: {kind: accept, from: n1, to: n2, slot: 1, ballot: 1.n1}
- deliver: {kind: accepted, from: n2, to: n1, slot: 1, ballot: 1.n1}
- deliver: {kind: accept, from: n1, to: n3, slot: 1, ballot: 1.n1}
- deliver: {kind: accepted, from: n3, to: n1, slot: 1, ballot: 1.n1}
- deliver: {kind: accept, from: n1, to: n2, slot: 1, again: true}
- await: apple
- fire: {node: n1, timer: resend}
- new_disk: n3
- admit: {node: n3, at: n1}
expectations:
- answer:
    of: apple
    found: false
must_happen:
- fact: n1 applied it
  lines:
    event: slot_applied
    node: n1
notice: A write needs both phases.
