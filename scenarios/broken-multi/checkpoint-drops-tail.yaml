# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A checkpoint erases a vote
variant: checkpoint-drops-tail
breaks: R6
predict: >-
  n2 accepts Alice's request for a lock in slot 2, and then writes a checkpoint
  for slot 1. After a restart, n2 and n3 elect a new leader. What do they find
  in slot 2?
nodes: 3
settings: {checkpoint_slot_count: 1}
steps:
  - say: n1 and n3 lose contact, and n1's separate Commit messages will be lost.
    cut: [n1, n3]
  - cut_one_way: {name: commits, from: n1, kinds: [commit, entries, snapshot]}
  - put: {key: fruit, value: apple, at: n1}
  - say: Alice asks for the lock. The Accept for slot 2 also commits slot 1.
    cas: {name: alice, key: lock, expected: null, value: alice, at: n1}
  - wait: {event: checkpoint_persisted, node: n2}
  - say: n1 and n2 crash. n2 will restart from its checkpoint.
    kill: [n1, n2]
  - start: n2
  - say: Bob asks n2 for the lock.
    cas: {name: bob, key: lock, expected: null, value: bob, at: n2}
expectations:
  - answer: {of: alice, swapped: true}
    fact: Alice gets the lock
  - answer: {of: bob, swapped: true}
    fact: Bob gets the same lock
notice: >-
  Nothing, so they choose Bob's request there. A checkpoint replaces all older
  records, including the one with n2's vote in slot 2. A correct checkpoint
  repeats every vote in a slot that is not applied yet.
