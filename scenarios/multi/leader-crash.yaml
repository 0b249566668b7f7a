# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A new leader fills a gap with a no-op
predict: >-
  The leader n1 proposes slots 2 and 3, but only slot 3 reaches the other
  nodes. Then n1 is killed. What does the next leader put in each slot?
nodes: 3
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n1's Accepts for slot 2 will be lost. It will propose slot 3 anyway.
    cut_one_way: {name: loss, from: n1, to: [n2, n3], kinds: accept, slot: 2}
  - put: {name: color, key: color, value: red, at: n1, background: true}
  - wait: {event: multi_persisted, node: n1, slot: 2, accepted: "*"}
  - put: {name: size, key: size, value: large, at: n1, background: true}
  - wait: {event: slot_learned, node: n1, slot: 3}
  - say: n1 is killed before it can reply to either client.
    kill: n1
  - await: [color, size]
  - heal: all
  - say: A client reads from n2, which must take over and complete both slots.
    get: {name: read-size, key: size, at: n2}
  - get: {name: read-color, key: color, at: n2}
  - applied: {}
  - say: n1 restarts, and will catch up.
    start: n1
  - applied: {}
expectations:
  - answer: {of: color, outcome: unknown}
  - answer: {of: size, outcome: unknown}
  - answer: {of: read-size, value: large}
    fact: the write in slot 3 took effect, although its client had no reply
  - answer: {of: read-color, found: false}
    fact: the write in slot 2 did not take effect
must_happen:
  - fact: n1 knew that slot 3 was chosen, but could not apply it
    lines:
      - {event: slot_learned, node: n1, slot: 3}
      - absent: {event: slot_applied, node: n1}
      - {event: node_exited, of: n1}
  - fact: the new leader filled slot 2 with a no-op and proposed slot 3 again
    lines:
      - {event: leader_elected, node: n2, slot: 2}
      - {event: slot_opened, node: n2, slot: 2, origin: gap}
      - {event: slot_opened, node: n2, slot: 3, origin: reported, commands.0.key: size}
  - fact: n1 applied the no-op instead of the value that it had accepted
    lines: {event: slot_applied, node: n1, slot: 2, value: "[]"}
notice: >-
  A Promise reported slot 3, so its value may be chosen and n2 must propose it
  again. No Promise of the quorum reported slot 2, so no lower ballot can
  choose a value there. n2 fills it with a no-op, because nodes apply slots in
  order. Both clients saw the same failure, yet one write took effect and the
  other did not.
