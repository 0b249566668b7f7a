# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: A node without a link to the leader uses a relay
nodes: 3
steps:
- put: {key: fruit, value: apple, at: n1}
- cut: [n1, n3]
- delay: {name: slow, kinds: [prevote, route], delay_ms: 2}
- put: {key: fruit, value: pear, at: n3, name: relayed, timeout_ms: 60000}
- heal: all
- applied: {}
expectations:
- answer:
    of: relayed
    outcome:
    - ok
must_happen:
- fact: n3 got a route
  lines:
    event: multi_route_received
    node: n3
notice: The write of n3 reaches the leader through n2.
