# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193109-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
steps:
- configure:
    checkpoint_slot_count: 4
- put:
    key: grüße
    value: 你好
    name: put-1
    background: true
- await: put-1
- delete:
    key: nut
    name: delete-2
    background: true
- await: delete-2
- cas:
    key: lock
    value: mine
    expected: null
    name: cas-3
    background: true
- await: cas-3
- get:
    key: fruit
    name: get-4
    background: true
- await: get-4
- put:
    key: berry
    value: currant
    name: put-5
    background: true
- await: put-5
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
