# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Replay of the live run 20270109-192817-live
predict: This scenario repeats the commands of a live run, each after the same progress as in that 
  run. Which value is chosen, and which nodes learn it?
nodes: 3
instances:
- live-1
- live-2
steps:
- propose:
    at: n1
    value: apple
    instance: live-1
    background: true
    name: apple
- await: apple
- learned:
    by: all
    instance: live-1
- kill:
  - n3
- start:
  - n3
- drop:
    name: lossy
    to:
    - n2
    kinds:
    - learn
    percent: 20
- heal:
  - lossy
- partition:
  - - n1
    - n2
  - - n3
- propose:
    at: n2
    value: pear
    instance: live-2
    background: true
    name: pear
- await: pear
- learned:
    by:
    - n1
    - n2
    instance: live-2
- heal: all
- learned:
    by: all
    instance: live-2
expectations: []
must_happen:
- fact: a client made a request
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, but the timing is not. If two 
  proposals raced, the other one may win this time.
