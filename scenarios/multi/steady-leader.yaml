# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A steady leader runs phase 1 only once
predict: >-
  Clients send 46 requests to five nodes, and nothing fails. Single-decree
  Paxos would run phase 1 for each of them. How often does Multi-Paxos run it?
nodes: 5
# The long timeout keeps a slow machine from causing a second election.
settings: {election_timeout_ms: 120000, window_slot_count: 1}
steps:
  - say: The first request will make n1 run phase 1, for all slots at once.
    put: {key: fruit, value: apple, at: n1}
  - say: The next needs only phase 2. While it is held up, three more will arrive.
    hold: {name: accepts, from: n1, to: [n2, n3, n4, n5], kinds: accept, slot: 2}
  - put: {name: color, key: color, value: red, at: n1, background: true}
  - wait: {event: message_held, kind: accept, count: 4, each: to}
  - cas: {name: swap, key: fruit, expected: apple, value: pear, at: n1, background: true}
  - wait: {event: commands_received, commands.0.op: cas}
  - put: {name: size, key: size, value: large, at: n1, background: true}
  - wait: {event: commands_received, commands.0.key: size}
  - delete: {name: delete, key: color, at: n1, background: true}
  - wait: {event: commands_received, commands.0.op: delete}
  - say: Slot 2 can now complete. The three waiting requests will share slot 3.
    release: {name: accepts}
  - await: [color, swap, size, delete]
  - applied: {}
  - say: A client reads from n4, which forwards the request to the leader.
    get: {name: read, key: fruit, at: n4}
  - say: Four clients send requests to different nodes at the same time.
    workload: {clients: 4, operations: 40}
  - applied: {}
expectations:
  - answer: {of: swap, swapped: true}
  - answer: {of: read, value: pear}
    fact: n4 returns the value that was written at n1
must_happen:
  - fact: there was only one election
    lines:
      - absent: {event: leader_elected}
      - {event: leader_elected, node: n1, slot: 1}
      - absent: {event: multi_round_persisted}
  - fact: three commands shared one slot
    lines: {event: slot_opened, slot: 3, commands.2.op: delete}
  - fact: n4 forwarded its client's request to the leader
    lines: {event: multi_forward_sent, node: n4, to: n1}
  - fact: all 46 requests succeeded
    lines: {event: command_completed, outcome: ok, count: 46}
notice: >-
  Once. A Promise covers all later slots, so each further slot costs one round
  trip and one sync per node. Requests that arrive while the leader is busy
  share a slot. Reads take a slot too, which orders them after earlier writes.
