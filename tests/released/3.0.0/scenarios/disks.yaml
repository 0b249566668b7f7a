# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Three disks with a past
nodes: 3
instances: [chosen, promised, late, open]
settings: {patience_ms: 60000, own_ballots: false}
steps:
- propose: {at: n1, value: apple, instance: chosen}
- learned: {by: all, instance: chosen}
- say: n2 and n3 promise, and hear no more of it.
  kill: n2
- start: n2
- hold: {name: kept, from: n1, kinds: accept, instance: promised}
- propose: {at: n1, value: pear, instance: promised, background: true, timeout_ms: 500}
- wait: {event: message_held, instance: promised, count: 2, each: to}
- stop: n2
- start: n2
- propose: {at: n3, value: plum, instance: late}
- learned: {by: all, instance: late}
- say: n1 ends, and what it pursued with it.
  kill: n1
expectations:
- learned:
    by: all
    instance: late
    value: plum
must_happen:
- fact: n2 came back twice
  lines:
    event: node_ready
    node: n2
    count: 2
notice: An acceptor is what its disk holds.
