# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: How the acceptors reach 1:x 3:x 4:y
manual: true
predict: Is a value chosen at the end, and which values can still be chosen?
nodes: 3
instances: [table]
settings: {own_ballots: false}
steps:
- say: 'Ballot 1: n1 n2 promise; nothing is reported; n1 accepts x.'
  next_round: {node: n1, round: 1}
- propose: {name: client-1-n1, at: n1, value: x}
- deliver: {kind: prepare, from: n1, to: [n1, n2], ballot: 1.n1}
- deliver: {kind: promise, from: n1, to: n1, ballot: 1.n1}
- deliver: {kind: promise, from: n2, to: n1, ballot: 1.n1}
- deliver: {kind: accept, from: n1, to: [n1], ballot: 1.n1}
- say: 'Ballot 2: n2 n3 promise; nothing is reported; n3 accepts y.'
  next_round: {node: n2, round: 2}
- propose: {name: client-2-n2, at: n2, value: y}
- deliver: {kind: prepare, from: n2, to: [n2, n3], ballot: 2.n2}
- deliver: {kind: promise, from: n2, to: n2, ballot: 2.n2}
- deliver: {kind: promise, from: n3, to: n2, ballot: 2.n2}
- deliver: {kind: accept, from: n2, to: [n3], ballot: 2.n2}
- say: "Ballot 3: n1 n2 promise; the highest report is (1, x), so the proposer gives up its client's value
    w; n2 accepts x."
  next_round: {node: n3, round: 3}
- propose: {name: client-3-n3, at: n3, value: w}
- deliver: {kind: prepare, from: n3, to: [n1, n2], ballot: 3.n3}
- deliver: {kind: promise, from: n1, to: n3, ballot: 3.n3}
- deliver: {kind: promise, from: n2, to: n3, ballot: 3.n3}
- deliver: {kind: accept, from: n3, to: [n2], ballot: 3.n3}
- say: n1 restarts, to serve a new client. It keeps its disk.
  kill: n1
- start: n1
- say: "Ballot 4: n1 n3 promise; the highest report is (2, y), so the proposer gives up its client's value
    w; n3 accepts y."
  next_round: {node: n1, round: 4}
- propose: {name: client-4-n1, at: n1, value: w}
- deliver: {kind: prepare, from: n1, to: [n1, n3], ballot: 4.n1}
- deliver: {kind: promise, from: n1, to: n1, ballot: 4.n1}
- deliver: {kind: promise, from: n3, to: n1, ballot: 4.n1}
- deliver: {kind: accept, from: n1, to: [n3], ballot: 4.n1}
notice: 'No value is chosen: in no history has a majority accepted the same ballot.'
