# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: The leader crashes and leaves a gap
nodes: 3
# The long timeout keeps a slow machine from causing further elections.
settings: {election_timeout_ms: 120000}
steps:
  - say: n1 will lead and propose two slots, but its Accepts for slot 1 will be lost.
    cut_one_way: {name: loss, from: n1, to: [n2, n3], kinds: accept, slot: 1}
  - put: {name: color, key: color, value: red, at: n1, background: true, timeout_ms: 60000}
  - wait: {event: multi_accepted_received, node: n1, slot: 1}
  - put: {name: size, key: size, value: large, at: n1, background: true, timeout_ms: 60000}
  - wait: {event: multi_accepted_received, node: n1, slot: 2, count: 3, each: source}
  - say: n1 is killed before it can reply to either client.
    kill: n1
  - await: [color, size]
  - heal: all
  - say: A client reads from n2, which must take over and complete both slots.
    get: {name: read, key: size, at: n2}
  - applied: {}
expectations:
  - answer: {of: color, outcome: unknown}
  - answer: {of: size, outcome: unknown}
  - answer: {of: read, value: large}
must_happen:
  - fact: the new leader filled slot 1 with a no-op and proposed slot 2 again
    lines:
      - {event: slot_opened, node: n2, slot: 1, origin: gap}
      - {event: slot_opened, node: n2, slot: 2, origin: reported, commands.0.key: size}
