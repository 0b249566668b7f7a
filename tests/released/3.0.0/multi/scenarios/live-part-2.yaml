# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193243-live-part-2
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
steps:
- isolate: n3
- put:
    key: nut
    value: pecan
    at: n1
    name: put-3
    background: true
- await: put-3
- heal: all
- remove:
    nodes:
    - n3
    name: remove-4
    background: true
- await: remove-4
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
