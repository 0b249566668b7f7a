# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193119-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
steps:
- replace:
    node: n3
    name: replace-1
    background: true
- await: replace-1
- kill:
  - n2
- put:
    key: fruit
    value: plum
    at: n1
    name: put-2
    background: true
- await: put-2
- start:
  - n2
- get:
    key: lock
    at: n1
    name: get-3
    background: true
- await: get-3
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
