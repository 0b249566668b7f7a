# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: The live run 20261225-203329-live again
predict: The commands of a live run are given again, each as soon as what had been seen before it is
  seen again. Which value is chosen, and who learns it?
nodes: 3
instances:
- live-1
steps:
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
expectations: []
must_happen:
- fact: a client asked
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, the time between them is not. Where 
  two values raced, the other one may win.
