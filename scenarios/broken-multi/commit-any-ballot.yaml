# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A node applies a value that was never chosen
variant: commit-any-ballot
breaks: R5
predict: >-
  Only n1 accepts Alice's request for a lock in slot 2. The new leader n2 gets
  Bob's request chosen there. Its Commit names the slot and the ballot, but not
  the value. What does n1 apply?
nodes: 3
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: Alice will ask n1 for the lock, but only n1 will accept that.
    cut_one_way: {name: from-n1, from: n1, to: [n2, n3], kinds: [accept, forward]}
  - cas: {name: alice, key: lock, expected: null, value: alice, at: n1, background: true}
  - wait: {event: multi_accepted_sent, node: n1, slot: 2}
  - say: Bob will ask n2, which will take over. n1 will miss n2's Accept.
    cut_one_way: {name: to-n1, from: [n2, n3], to: n1, kinds: [forward, prepare, accept, entries]}
  - cas: {name: bob, key: lock, expected: null, value: bob, at: n2}
  - wait: {event: multi_commit_received, node: n1, slot: 2}
  # A correct n1 needs the links to learn slot 2 and to answer Alice.
  - heal: all
  - await: alice
expectations:
  - answer: {of: bob, swapped: true}
    fact: Bob gets the lock
  - answer: {of: alice, swapped: true}
    fact: Alice gets the same lock
notice: >-
  n1 applies Alice's request, so both clients hold the lock. A Commit covers
  only the proposals of its own ballot. A correct n1 sees that it accepted
  another ballot in slot 2, and asks n2 for the chosen value.
