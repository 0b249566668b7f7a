# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Every verb that needs no hand
predict: Which of them can cost safety?
nodes:
- 3
- 5
instances: [held, rough, apart, hurt]
settings: {number_scheme: rounds, patience_ms: 3000, own_ballots: true}
steps:
- say: n1's Accepts to n3 wait.
  hold: {name: late, from: n1, to: n3, kinds: [accept]}
- propose: {name: first, at: n1, value: apple, instance: held, background: true, timeout_ms: 20000}
- wait: {event: message_held, instance: held, to: n3}
  limit_s: 30
- release: {name: late, first: 1, kinds: accept, to: [n3]}
- await: [first]
- release: {name: late}
- learned: {by: all, instance: held, value: apple}
- say: A rough network.
  drop: {name: loss, from: n2, kinds: learn, percent: 40}
- delay: {name: slow, instance: rough, delay_ms: 2, delay_most_ms: 9}
- duplicate: {name: twice, kinds: [promise], percent: 90, copies: 2}
- reorder: {name: mixed, percent: 50, delay_most_ms: 20}
- cut_one_way: {name: deaf, from: n3, to: n1}
- configure: {backoff: true, backoff_base_ms: 20, backoff_most_ms: 400}
- propose: {name: pear, at: n2, value: pear, instance: rough}
- heal: [loss, slow, twice, mixed, deaf]
- say: Walls.
  partition: [[n1, n2], [n3]]
- propose: {at: n1, value: plum, instance: apart}
- heal: all
- isolate: n3
- heal: [isolate]
- cut: [n1, n3]
- heal: [cut]
- pause: n3
- resume: n3
- repeat: {times: 2, steps: [pause: n2, resume: n2]}
- say: Ends and beginnings.
  kill: [n3]
- start: n3
- stop: n3
- start: n3
- power_loss: all
- start: all
- failpoint: {node: n3, point: before_sync, kind: accept, instance: hurt, power: true}
- propose: {at: n2, value: fig, instance: hurt}
- exits: {node: n3, code: 137}
- disk_fault: {node: n3, fault: corrupt}
- refuses: n3
- measure: {row: two of three, at: n1, proposals: 2, every_ms: 5}
expectations:
- answer:
    of: first
    outcome: ok
    value: apple
    yours: true
- answer:
    of: fig
    outcome:
    - ok
    - unknown
  fact: two are enough
- learned:
    by:
    - n1
    - n2
    instance: hurt
    value: fig
- measured:
    row: two of three
    figure: success_percent
    least: 50
    most: 100
must_happen:
- fact: three accepted what n1 had been promised, and n3 refused its disk
  lines:
  - event: promise_received
    node: n1
    instance: held
    ballot: $won
  - event: accepted_sent
    ballot: $won
    count: 3
    each: node
  - absent:
      event: nack_sent
      instance: held
  - event: prepare_sent
    ballot:
      above: $won
    instance: hurt
  - event: node_exited
    of: n3
    exit_code: 3
    reason: '*'
- fact: n3 was stopped
  lines:
    event: fault_applied
    detail.fault:
    evidence:
      contains: '0'
notice: 'None: all of them together cost time.'
broken_by:
- reply-before-write
