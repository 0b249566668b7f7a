# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: The live run 20261225-203322-live again
predict: The commands of a live run are given again, each as soon as what had been seen before it is
  seen again. Which value is chosen, and who learns it?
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
- fact: a client asked
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, the time between them is not. Where 
  two values raced, the other one may win.
