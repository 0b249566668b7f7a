# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
protocol: multi
title: Without the pre-vote, a minority starts a ballot
nodes: 3
pre_vote: false
steps:
- put: {key: fruit, value: apple, at: n1}
- applied: {}
- isolate: n3
- put: {key: fruit, value: pear, at: n3, name: late, background: true, timeout_ms: 60000}
- wait: {event: multi_round_persisted, node: n3}
- heal: all
- await: [late]
- applied: {}
expectations:
- answer:
    of: late
    outcome:
    - ok
must_happen:
- fact: n3 started a ballot
  lines:
    event: multi_round_persisted
    node: n3
notice: n3 starts a ballot although it has no majority.
