# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A node forgets its vote and votes again
variant: votes-after-compaction
breaks: R2
predict: >-
  n1 and n2 choose Alice's request for a lock in slot 1. n2 writes a checkpoint
  and discards its vote. Then n3, which missed all that, sends a Prepare for
  slot 1. What does n2 report?
nodes: 3
settings: {checkpoint_slot_count: 1}
steps:
  - say: n1 and n3 lose contact, and n3's requests to catch up will be lost.
    cut_one_way: {name: n1-to-n3, from: n1, to: n3}
  - cut_one_way: {name: n3-to-n1, from: n3, to: n1}
  - cut_one_way: {name: catch-up, from: n3, kinds: have}
  - say: Alice asks n1 for the lock. n2 will apply slot 1 and compact it.
    cas: {name: alice, key: lock, expected: null, value: alice, at: n1}
  - wait: {event: checkpoint_persisted, node: n2}
  - say: Bob asks n3 for the lock. n3 will start an election for slot 1.
    cas: {name: bob, key: lock, expected: null, value: bob, at: n3}
expectations:
  - answer: {of: alice, swapped: true}
    fact: Alice gets the lock
  - answer: {of: bob, swapped: true}
    fact: Bob gets the same lock
notice: >-
  Nothing, so n3 takes slot 1 for empty and gets a second value chosen there. A
  node may discard a vote only if it never votes in that slot again. A correct
  n2 replies with its snapshot, and Bob finds the lock taken.
