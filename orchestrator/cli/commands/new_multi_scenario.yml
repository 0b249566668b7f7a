# Only `title`, `protocol` and `steps` are required.
version: 1
protocol: multi
title: A write survives the crash of the leader
predict: The leader n1 is killed after it acknowledges a write. What does a read at n2 return?
nodes: 3  # They are called n1 to n3.

# Each step has one action; `say` adds a heading. Steps wait for events and never sleep.
# Also try `partition: [[n1], [n2, n3]]`, `retry: write` and `workload: {clients: 2}`.
steps:
  - say: A client writes apple, and n1 will become the leader.
    put: {name: write, key: fruit, value: apple, at: n1}  # Waits for the reply.
  - say: n1 is killed. A client will read from n2, which will take over.
    kill: n1
  - get: {name: read, key: fruit, at: n2}
  - say: n1 restarts, and will catch up.
    start: n1
  - applied: {by: all}

# Checked after the last step. Safety is always checked, so you need not list it.
expectations:
  - answer: {of: write, outcome: ok}
  - answer: {of: read, value: apple}
    fact: the new leader returns the acknowledged value

# The run fails unless the log contains these events in this order.
must_happen:
  - fact: another node was elected after n1
    lines:
      - {event: leader_elected, node: n1}
      - {event: leader_elected, node: [n2, n3]}

notice: A majority accepted apple before the reply, so every later leader finds it.
