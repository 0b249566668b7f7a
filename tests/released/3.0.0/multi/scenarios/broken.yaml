# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: A retried write is applied twice
variant: no-sessions
breaks: L3
nodes: 3
steps:
- put: {key: fruit, value: apple, at: n1, name: apple}
- put: {key: fruit, value: pear, at: n1}
- retry: {of: apple, at: n1}
- get: {name: read, key: fruit, at: n1}
- applied: {}
expectations:
- answer:
    of: read
    value: apple
notice: The write of pear is lost.
