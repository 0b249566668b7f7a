title: held-prepare-is-released
protocol: multi
nodes: 3
steps:
  - put: {key: x, value: "1", at: n1}
  - applied: {}
  - hold: {name: rival, from: n3, kinds: prepare}
  - cut: [n1, n3]
  - put: {key: x, value: "2", at: n3, name: a, background: true}
  - wait: {event: message_held, rule: rival}
  - release: {name: rival, first: 1}
  - heal: all
  - await: a
expectations:
  - answer: {of: a}
