# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193151-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
steps:
- lock:
    key: account
    holder: A
    ttl_s: 3600
    at: n1
    name: lock-1
    background: true
- await: lock-1
- renew:
    holder: A
    name: renew-2
    background: true
- await: renew-2
- put:
    key: balance
    value: '100'
    fence: A
    name: put-3
    background: true
- await: put-3
- watch:
    key: account
    revision: 2
    name: watch-4
    background: true
- await: watch-4
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
