# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Every fault, and every change of a disk
predict: Is a write lost?
nodes:
- 3
- 5
settings: {election_timeout_ms: 500, resend_interval_ms: 50, window_slot_count: 4, 
    batch_command_count: 8, message_value_count: 2, checkpoint_slot_count: 4, checkpoint_bytes: 
    65536}
steps:
- hold: {name: late, from: n1, to: n3, kinds: [accept], slot: 1}
- put: {key: fruit, value: apple, at: n1, name: first, background: true}
- wait: {event: multi_accepted_sent, node: n2, slot: 1}
- await: [first]
- release: {name: late}
- applied: {slot: 1}
- drop: {name: loss, from: n1, kinds: commit, percent: 40}
- delay: {name: slow, delay_ms: 2, delay_most_ms: 9}
- duplicate: {name: twice, kinds: [accepted, forward], percent: 90}
- reorder: {name: mixed, percent: 50, delay_most_ms: 20}
- cut_one_way: {name: one-way, from: n3, to: n2}
- workload: {name: load, clients: 2, operations: 6, keys: 2, seed: 3}
- heal: all
- configure: {checkpoint_slot_count: 2}
- partition: [[n1, n2], [n3]]
- put: {key: fruit, value: pear, at: n1}
- heal: all
- isolate: n3
- heal: [isolate]
- cut: [n2, n3]
- heal: [cut]
- repeat: {times: 2, steps: [pause: n2, resume: n2]}
- stop: n3
- start: n3
- power_loss: all
- start: all
- failpoint: {node: n3, point: before_sync, kind: accept, power: true}
- put: {key: nut, value: pecan, at: n1}
- exits: {node: n3, code: 137}
- disk_fault: {node: n3, fault: corrupt}
- refuses: n3
- replace: {node: n3, name: swap, timeout_ms: 60000}
- new_disk: n3
- kill: n3
- restore_disk: n3
- start: n3
- get: {name: read, key: fruit, at: n2}
- delete: nut
- applied: {}
expectations:
- answer:
    of: read
    value: pear
must_happen:
- fact: n3 was replaced
  lines:
    event: replacement_finished
    of: n3
    outcome: ok
show:
- - event: disk_changed
    change: new
  - event: replacement_finished
notice: No write is lost.
