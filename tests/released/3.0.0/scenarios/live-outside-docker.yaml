# yaml-language-server: $schema=../../scenarios/schema.json
version: 1
title: Replay of the live run 20270109-192606-live
predict: This scenario repeats the commands of a live run, each after the same progress as in that 
  run. Which value is chosen, and which nodes learn it?
nodes: 5
instances:
- live-1
- live-2
- live-3
- live-4
- live-5
- live-6
- live-7
- live-8
steps:
- propose:
    at: n1
    value: apple
    instance: live-2
    background: true
    name: apple
- await: apple
- learned:
    by: all
    instance: live-2
- kill:
  - n1
- propose:
    at: n2
    value: pear
    instance: live-3
    background: true
    name: pear
- start:
  - n1
- await: pear
- learned:
    by: all
    instance: live-3
- propose:
    at: n2
    value: plum
    instance: live-4
    background: true
    name: plum
- await: plum
- learned:
    by: all
    instance: live-4
- pause:
  - n3
- propose:
    at: n2
    value: fig
    instance: live-5
    background: true
    name: fig
- resume:
  - n3
- await: fig
- learned:
    by: all
    instance: live-5
- propose:
    at: n3
    value: lime
    instance: live-6
    background: true
    name: lime
- await: lime
- learned:
    by: all
    instance: live-6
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
- propose:
    at: n2
    value: quince
    instance: live-7
    background: true
    name: quince
- heal:
  - cut
- heal:
  - cut n2-n5
- heal:
  - cut n3-n5
- heal:
  - cut n4-n5
- await: quince
- learned:
    by: all
    instance: live-7
- propose:
    at: n5
    value: cherry
    instance: live-8
    background: true
    name: cherry
- await: cherry
- learned:
    by: all
    instance: live-8
expectations: []
must_happen:
- fact: a client made a request
  lines:
    event: propose_invoked
notice: The commands and their order are those of the live run, but the timing is not. If two 
  proposals raced, the other one may win this time.
