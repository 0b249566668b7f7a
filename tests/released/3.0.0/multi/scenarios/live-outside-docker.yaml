# yaml-language-server: $schema=../../scenarios/schema.json
version: 1
protocol: multi
title: Replay of the live run 20270109-192658-live
predict: This scenario repeats the commands of a live run. What does the store hold then?
nodes: 5
steps:
- put:
    key: fruit
    value: apple
    at: n1
    name: put-1
    background: true
- await: put-1
- kill:
  - n1
- put:
    key: fruit
    value: pear
    at: n2
    name: put-2
    background: true
- start:
  - n1
- await: put-2
- put:
    key: fruit
    value: plum
    at: n2
    name: put-3
    background: true
- await: put-3
- pause:
  - n3
- put:
    key: fruit
    value: fig
    at: n2
    name: put-4
    background: true
- resume:
  - n3
- await: put-4
- put:
    key: fruit
    value: lime
    at: n3
    name: put-5
    background: true
- await: put-5
- cut:
  - n1
  - n5
- cut:
  - n2
  - n5
  name: cut n2-n5
- cut:
  - n3
  - n5
  name: cut n3-n5
- cut:
  - n4
  - n5
  name: cut n4-n5
- put:
    key: fruit
    value: quince
    at: n2
    name: put-6
    background: true
- heal:
  - cut
- heal:
  - cut n2-n5
- heal:
  - cut n3-n5
- heal:
  - cut n4-n5
- await: put-6
- put:
    key: fruit
    value: cherry
    at: n5
    name: put-7
    background: true
- await: put-7
expectations: []
must_happen:
- fact: the run started
  lines:
    event: run_started
notice: The commands and their order are those of the live run. This run starts with an empty store,
  and lacks the requests of external clients such as etcdctl.
