# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: The live run 20261225-203314-live again
predict: The commands of a live run are given again, each as soon as what had been seen before it is
  seen again. Which value is chosen, and who learns it?
nodes: 3
instances:
- live-1
steps:
- stop:
  - n2
- start:
  - n2
expectations: []
must_happen:
- fact: the run began
  lines:
    event: run_started
notice: The commands and their order are those of the live run, the time between them is not. Where 
  two values raced, the other one may win.
