# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193158-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
steps:
- configure:
    checkpoint_slot_count: 2
- lock:
    key: door
    holder: B
    ttl_s: 3600
    at: n1
    name: lock-1
    background: true
- await: lock-1
- lock:
    key: gate
    holder: C
    ttl_s: 3600
    name: lock-2
    background: true
- await: lock-2
- unlock:
    holder: C
    name: unlock-3
    background: true
- await: unlock-3
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
