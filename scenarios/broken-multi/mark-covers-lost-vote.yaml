# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A restarted node applies a vote that lost
variant: mark-covers-lost-vote
breaks: R5
predict: >-
  Only n1 accepts Alice's request for a lock in slot 2, and Bob's request is
  chosen there. n1 learns that, and marks slot 2 as chosen on its disk. Who
  holds the lock at n1 after a restart?
nodes: 3
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: Alice will ask n1 for the lock, but only n1 will accept that.
    cut_one_way: {name: from-n1, from: n1, to: [n2, n3], kinds: [accept, forward]}
  - cas: {name: alice, key: lock, expected: null, value: alice, at: n1, background: true}
  - wait: {event: multi_accepted_sent, node: n1, slot: 2}
  - say: n1 is killed. Bob will ask n2, which will take over.
    kill: n1
  - await: alice
  - heal: from-n1
  - cas: {name: bob, key: lock, expected: null, value: bob, at: n2}
  - say: n1 restarts, and will learn that Bob's request is chosen in slot 2.
    start: n1
  - applied: {}
  - say: With its vote in the next slot, n1 will mark slot 2 as chosen.
    put: {key: fruit, value: pear, at: n2}
  - wait: {event: multi_persisted, node: n1, chosen: 2}
  - say: n1 is killed again. At its restart, it will apply the marked slots.
    kill: n1
  - start: n1
  - get: {name: read, key: lock, at: n1}
expectations:
  - answer: {of: bob, swapped: true}
    fact: Bob gets the lock
  - answer: {of: read, value: alice}
    fact: n1 says that Alice holds it
notice: >-
  Alice does. n1's disk still holds its vote for her request, and the mark says
  that slot 2 is chosen. A correct node sees that its vote differs from the
  chosen value, and stores that value with the mark.
