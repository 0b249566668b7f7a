# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Every verb that is a hand
nodes: 3
manual: true
steps:
- propose: {name: apple, at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1, accepted: none, instance: fruit}
- deliver: {kind: prepare, from: n1, to: n2, ballot: 1.n1, again: true}
- fire: {node: n1, timer: patience, instance: fruit}
expectations: []
must_happen:
- fact: it waited in vain
  lines:
    event: timeout_fired
notice: A hand needs no time.
