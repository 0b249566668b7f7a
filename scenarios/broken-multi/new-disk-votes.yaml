# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: An empty disk votes as if nothing had happened
variant: new-disk-votes
breaks: R1
predict: >-
  n1 and n2 choose Alice's request for a lock in slot 1. Then n1 crashes, and n2
  restarts on an empty disk. n2 and n3 are a majority. Can Bob get the lock?
nodes: 3
steps:
  - say: n3 is killed. Then Alice will take the lock at n1.
    kill: n3
  - cas: {name: alice, key: lock, expected: null, value: alice, at: n1}
  - say: n1 crashes, and n2 will get an empty disk.
    kill: n1
  - new_disk: n2
  - say: n3 returns, and Bob will ask it for the lock.
    start: n3
  - cas: {name: bob, key: lock, expected: null, value: bob, at: n3}
expectations:
  - answer: {of: alice, swapped: true}
    fact: Alice gets the lock
  - answer: {of: bob, swapped: true}
    fact: Bob gets the same lock
notice: >-
  He can. The two majorities share only n2, which has forgotten its vote. A
  correct n2 does not vote until the replicated log has admitted its new disk,
  so Bob has to wait for n1.
