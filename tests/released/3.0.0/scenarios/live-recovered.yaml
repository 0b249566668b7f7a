# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Replay of the live run 20270109-192851-live
predict: This scenario repeats the commands of a live run, each after the same progress as in that 
  run. Which value is chosen, and which nodes learn it?
nodes: 3
instances:
- earlier:1
- live-1
steps:
- propose:
    at: n1
    value: apple
    instance: earlier:1
    name: earlier:1
- learned:
    by: all
    instance: earlier:1
- propose:
    at: n3
    value: pear
    instance: live-1
    background: true
    name: pear
- await: pear
- learned:
    by: all
    instance: live-1
- propose:
    at: n1
    value: fig
    instance: earlier:1
    background: true
    name: fig
- await: fig
expectations: []
must_happen:
- fact: a client made a request
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, but the timing is not. If two 
  proposals raced, the other one may win this time. The live run used instances that it had not 
  started. This run first chooses again each value that was known to be chosen there. It does not 
  restore other votes or the ballots.
