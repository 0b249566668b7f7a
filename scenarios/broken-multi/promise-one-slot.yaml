# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: An old leader gets a second value chosen in a slot
variant: promise-one-slot
breaks: agreement
predict: >-
  n3 promises n2's ballot in reply to a Prepare for slot 1 and all later slots.
  Then the old leader's Accept for slot 2 arrives. Alice and Bob both try to
  take a lock in that slot. Who gets it?
nodes: 3
steps:
  - say: n1 will become the leader. Only n1 will learn that slot 1 is chosen.
    cut_one_way: {name: commits, kinds: [commit, entries]}
  - put: {key: fruit, value: apple, at: n1}
  - wait: {event: multi_accepted_sent, slot: 1, count: 3, each: node}
  - say: n1 and n2 lose contact, and n1's Accept for Alice will be delayed.
    cut_one_way: {name: n1-to-n2, from: n1, to: n2}
  - cut_one_way: {name: n2-to-n1, from: n2, to: n1}
  - hold: {name: old-accept, from: n1, to: n3, kinds: accept, slot: 2}
  - cas: {name: alice, key: lock, expected: null, value: alice, at: n1, background: true}
  - wait: {event: multi_accepted_sent, node: n1, slot: 2}
  - say: Bob asks n2 for the lock. n2 will take over with the Promise of n3.
    cas: {name: bob, key: lock, expected: null, value: bob, at: n2}
  - say: The old Accept for slot 2 is released to n3, which should reject it.
    release: {name: old-accept}
  - wait: {event: multi_accept_received, node: n3, source: n1, slot: 2}
  - heal: commits
  - await: alice
expectations:
  - answer: {of: bob, swapped: true}
    fact: Bob gets the lock
  - answer: {of: alice, swapped: true}
    fact: Alice gets the same lock
must_happen:
  - fact: n3 accepted the old ballot in slot 2 after its Promise to n2
    lines:
      - {event: multi_promise_sent, node: n3, slot: 1, to: n2}
      - {event: multi_accepted_sent, node: n3, slot: 2, to: n1}
notice: >-
  Both do, because two values are chosen in slot 2. A leader runs phase 1 only
  once, so that one promise must hold in every later slot. A correct n3 replies
  with a Nack, and Alice finds the lock taken.
