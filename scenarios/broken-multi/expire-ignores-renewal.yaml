# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A late expiry ends a lease that was renewed
variant: expire-ignores-renewal
breaks: L3
predict: >-
  A holds a lock and renews its lease in time. n3 misses the renewal, and
  proposes to expire the lease. Can B take the lock?
nodes: 3
# n3 must not start an election, from which it would learn of the renewal.
settings: {election_timeout_ms: 60000}
steps:
  - say: A asks for a lease of 6 seconds, to take the lock.
    lock: {key: account, holder: A, ttl_s: 6, at: n1}
  - applied: {}
  - say: n3 stops receiving new slots.
    cut_one_way: {name: loss, from: [n1, n2], to: n3, kinds: [accept, commit, entries]}
  - wait: {event: multi_timer_fired, node: n1, timer: lease, count: 4}
  - say: After 4 seconds, A asks to renew. n3 goes on counting from the grant.
    renew: {name: renewal, holder: A, at: n1}
  - wait: {event: slot_opened, commands.0.op: expire}
  - say: B asks for the lock while A's renewed lease should still last.
    lock: {name: second, key: account, holder: B, at: n1}
  - heal: all
  - applied: {}
expectations:
  - answer: {of: renewal}
    fact: A's renewal is acknowledged
  - answer: {of: second, swapped: true}
    fact: B gets the lock, although A's lease has not run out
notice: >-
  It can, so A loses a lock that it had every reason to rely on. In the correct
  store, each grant and renewal gives the lease a new stamp. An expiry names the
  stamp that its node has timed, and does nothing if the lease has a newer one.
