# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Replay of the live run 20270109-192827-live
predict: This scenario repeats the commands of a live run, each after the same progress as in that 
  run. Which value is chosen, and which nodes learn it?
nodes: 3
instances:
- live-1
manual: true
steps:
- propose:
    at: n1
    value: apple
    instance: live-1
    background: true
    name: apple
- wait:
    event: propose_received
    node: n1
    instance: live-1
- deliver:
    kind: prepare
    from: n1
    to: n2
    ballot: 1.n1
    instance: live-1
- deliver:
    kind: promise
    from: n2
    to: n1
    ballot: 1.n1
    instance: live-1
- fire:
    node: n1
    timer: patience
    instance: live-1
expectations: []
must_happen:
- fact: a client made a request
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, but the timing is not. If two 
  proposals raced, the other one may win this time.
