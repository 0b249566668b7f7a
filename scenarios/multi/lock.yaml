# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A lock is not enough
predict: >-
  Client A takes a lock, reads a balance of 100 and pauses. Its lease expires,
  so B gets the lock and adds 50. Then A wakes up and adds 10 to what it read.
  What is the balance in the end?
nodes: 3
steps:
  - say: A client writes a balance of 100.
    put: {key: balance, value: "100", at: n1}
  - say: A asks for a lease of 5 seconds, to take the lock and read the balance.
    lock: {name: a-locks, key: account, holder: A, ttl_s: 5, at: n1}
  - get: {name: a-reads, key: balance, at: n1}
  - say: A pauses, so it does not renew its lease. The expiry will free the lock.
    watch: {key: account, revision: 4, at: n1}
  - say: B asks for a lease, to take the lock and add 50.
    lock: {name: b-locks, key: account, holder: B, ttl_s: 60, at: n1}
  - get: {name: b-reads, key: balance, at: n1}
  - put: {name: b-writes, key: balance, value: "150", at: n1}
  - say: A wakes up and adds 10 to what it read. Two clients are inside the lock.
    put: {name: a-writes, key: balance, value: "110", at: n1}
  - get: {name: unfenced, key: balance, at: n1}
  - unlock: {holder: B, at: n1}

  - say: The same again, but each write now carries a fencing token.
    put: {key: balance, value: "100", at: n1}
  - say: A asks for the lock. Its token will be 10, the revision that creates the key.
    lock: {name: a-locks-again, key: account, holder: A, ttl_s: 5, at: n1}
  - get: {name: a-reads-again, key: balance, at: n1}
  - say: A pauses again, so its lease will expire.
    watch: {key: account, revision: 11, at: n1}
  - say: B asks for the lock. It will get the token 12, and add 50.
    lock: {name: b-locks-again, key: account, holder: B, ttl_s: 60, at: n1}
  - get: {name: b-reads-again, key: balance, at: n1}
  - put: {name: b-fenced, key: balance, value: "150", fence: B, at: n1}
  - say: A wakes up and tries to write 110 with its old token.
    put: {name: a-fenced, key: balance, value: "110", fence: A, at: n1}
  - get: {name: fenced, key: balance, at: n1}
  - unlock: {holder: B, at: n1}
  - applied: {}
expectations:
  - answer: {of: a-locks, swapped: true}
    fact: A gets the lock
  - answer: {of: a-reads, value: "100"}
    fact: A reads 100
  - answer: {of: b-locks, swapped: true}
    fact: B gets the lock, although A never released it
  - answer: {of: a-writes, value: "150"}
    fact: A overwrites B's 150
  - answer: {of: unfenced, value: "110"}
    fact: without fencing, the balance is 110 and B's update is lost
  - answer: {of: a-locks-again, swapped: true, revision: 10}
    fact: A gets the lock again, with the token 10
  - answer: {of: b-fenced, swapped: true}
    fact: B's write with the current token succeeds
  - answer: {of: a-fenced, swapped: false}
    fact: A's write with the old token fails
  - answer: {of: fenced, value: "150"}
    fact: with fencing, the balance is 150
must_happen:
  - fact: both of A's leases expired through the replicated log
    lines: {event: slot_opened, commands.0.op: expire, count: 2, each: commands.0.lease}
notice: >-
  It is 110, and B's 50 are lost. Paxos was safe both times: all nodes agreed on
  who held the lock. But a paused client cannot know that its lease has expired.
  With a fencing token, the store checks the lock in the same step as the write,
  so A's write fails, and A can take the lock and read again.
