# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: A lease expires, and a watch reports it
nodes: 3
steps:
- lock: {key: account, holder: A, ttl_s: 2, at: n1}
- watch: {key: account, revision: 3, at: n2}
- lock: {key: account, holder: B, ttl_s: 3600, at: n1}
- renew: {holder: B, at: n1}
- put: {key: balance, value: '150', at: n1, name: current, fence: B}
- put: {key: balance, value: '110', at: n1, name: expired, fence: A}
- unlock: {holder: B, at: n1}
- applied: {}
expectations:
- answer:
    of: current
    swapped: true
- answer:
    of: expired
    swapped: false
must_happen:
- fact: a lease expired
  lines:
    event: slot_opened
    commands.0.op: expire
notice: The write with the old fencing token fails.
