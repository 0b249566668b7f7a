# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-193142-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 3
manual: true
steps:
- remove:
    nodes:
    - n3
    at:
    - n1
    name: remove-1
    background: true
- await: remove-1
- deliver:
    kind: prepare
    from: n1
    to: n2
- deliver:
    kind: prepare
    from: n1
    to: n3
- deliver:
    kind: promise
    from: n2
    to: n1
- deliver:
    kind: promise
    from: n3
    to: n1
- deliver:
    kind: accept
    from: n1
    to: n2
- deliver:
    kind: accept
    from: n1
    to: n3
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
