# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Replay of the live run 20270109-192833-live-part-2
predict: This scenario repeats the commands of a live run, each after the same progress as in that 
  run. Which value is chosen, and which nodes learn it?
nodes: 3
instances:
- live-5
- fruit
steps:
- isolate: n3
- propose:
    at: n1
    value: fig
    instance: live-5
    background: true
    name: fig
- await: fig
- learned:
    by:
    - n1
    - n2
    instance: live-5
- heal: all
- learned:
    by: all
    instance: live-5
- propose:
    at: n3
    value: lime
    instance: fruit
    background: true
    name: lime
- await: lime
expectations: []
must_happen:
- fact: a client made a request
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, but the timing is not. If two 
  proposals raced, the other one may win this time.
