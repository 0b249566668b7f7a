# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Deliveries from several senders, and the state at the end
nodes: 3
manual: true
instances: [fruit, unused]
steps:
- propose: {at: n1, value: apple}
- deliver: {kind: prepare, from: n1, to: [n2, n3]}
- deliver: {kind: promise, from: [n2, n3], to: n1}
- deliver: {kind: accept, from: n1, to: [n2, n3]}
- propose: {at: n3, value: pear}
- deliver: {kind: prepare, from: n3, to: n2}
expectations:
- chosen:
    value: apple
    instance: fruit
- not_chosen:
    value: pear
- not_chosen:
    instance: unused
- acceptor:
    of: n2
    promised: 1.n3
    accepted: 1.n1
    value: apple
- acceptor:
    of: n2
    promised: none
    accepted: none
    instance: unused
notice: apple is chosen, although no Accepted has been delivered.
