# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193135-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
steps:
- put:
    key: fruit
    value: pear
    at: n2
    name: put-1
    background: true
- await: put-1
- remove:
    nodes:
    - n1
    name: remove-2
    background: true
- await: remove-2
- put:
    key: herb
    value: basil
    at: n1
    name: put-3
    background: true
- await: put-3
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
