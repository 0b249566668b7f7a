# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: Two nodes disagree on who holds a lock
variant: expire-without-log
breaks: L3
predict: >-
  Each node deletes an expired lock by its own timer. n3 is down while A's lease
  runs out and B takes the lock. Who holds the lock according to n3?
nodes: 3
steps:
  - say: A asks for a lease of 5 seconds, to take the lock.
    lock: {key: account, holder: A, ttl_s: 5, at: n1}
  - applied: {}
  - say: n3 is killed. The lease will run out on the other nodes.
    kill: n3
  - wait: {event: leases_timed_out, node: n1}
  - say: B asks for the lock.
    lock: {name: second, key: account, holder: B, ttl_s: 60, at: n1}
  - say: n3 restarts and will apply the same slots, but its timer starts late.
    start: n3
  - applied: {}
  - get: {name: read, key: account, at: n3}
expectations:
  - answer: {of: second, swapped: true}
    fact: n1 gives the lock to B
  - answer: {of: read, value: A}
    fact: n3 later says that A holds it
notice: >-
  A does, because B's transaction found the lock still held on n3. The nodes
  agree on every slot, but their stores differ. In the correct protocol, a timer
  only proposes an expiry, and every node deletes the key in the same slot.
