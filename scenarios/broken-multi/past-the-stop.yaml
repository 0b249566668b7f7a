# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: Two disks of one node vote in the same slot
variant: past-the-stop
breaks: R1
predict: >-
  n3 gets a new disk. n2 votes for its admission, but crashes before it learns
  the result. Alice then takes a lock through n1 and n3. Later, n2 returns, and
  so does the old disk of n3. Can Bob get the lock from these two?
nodes: 3
settings: {election_timeout_ms: 2000}
steps:
  - put: {key: fruit, value: apple, at: n1}
  - say: Messages from n1 to n2 are slow. The replacement of n3 begins.
    delay: {name: slow, from: n1, to: n2, delay_ms: 500}
  - replace: {name: replacement, node: n3, background: true}
  - wait: {event: checkpoint_persisted, node: n1}
  - say: n1 has applied the admission. n2 crashes before it hears of that.
    kill: n2
  - await: replacement
  - say: Alice will get the lock with the votes of n1 and the new disk of n3.
    cas: {name: alice, key: lock, expected: null, value: alice, at: n1}
  - say: n1 and n3 crash. n2 will return, and so will n3, with its old disk.
    kill: [n1, n3]
  - restore_disk: n3
  - start: [n2, n3]
  - say: n2's separate Commit messages will be lost. Bob will ask n2 for the lock.
    cut_one_way: {name: commits, from: n2, kinds: [commit, entries, snapshot]}
  - cas: {name: bob, key: lock, expected: null, value: bob, at: n2, timeout_ms: 10000}
expectations:
  - answer: {of: alice, swapped: true}
    fact: Alice gets the lock
  - answer: {of: bob, swapped: true}
    fact: Bob gets the same lock
notice: >-
  He can. Neither n2 nor the old disk knows of the admission yet, so they also
  vote in the slot after it. A correct node skips all remaining slots of the
  epoch when it applies an admission, so those votes have no effect.
