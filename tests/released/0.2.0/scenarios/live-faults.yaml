# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: The live run 20261225-203317-live again
predict: The commands of a live run are given again, each as soon as what had been seen before it is
  seen again. Which value is chosen, and who learns it?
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
- fact: a client asked
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, the time between them is not. Where 
  two values raced, the other one may win.
