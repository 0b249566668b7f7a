# yaml-language-server: $schema=../schema.json
version: 1
title: The shortest way to break R4 with skips-phase-1
variant: skips-phase-1
breaks: R4
manual: true
predict: The shortest way that there is within 3 nodes, 1 proposing, 1 value, 1 ballot, 0 crashes. 
  Where does it go wrong?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
- propose: {name: wish1, at: n1, value: apple}
expectations: []
must_happen:
- fact: the schedule came to its last step
  lines:
  - node: n1
    event: propose_received
notice: 'Every step is needed: no schedule within these bounds gets there with fewer.'
