# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: An election timer that is not set starts phase 1
nodes: 3
manual: true
steps:
- fire: {node: n2, timer: election}
- deliver: {kind: prepare, from: n2, to: n3, ballot: 1.n2}
expectations: []
must_happen:
- fact: n3 promised
  lines:
    event: multi_promise_sent
    node: n3
notice: No client has sent a request.
