# yaml-language-server: $schema=file:///paxos-lab/scenarios/schema.json
version: 1
title: Values that fill a segment
nodes: 3
instances: [one, two]
steps:
- propose: {at: n1, value: 'apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple apple
      apple apple apple ', instance: one, name: one}
- propose: {at: n2, value: 'pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear pear
      pear pear pear pear pear ', instance: two, name: two}
- learned: {by: all, instance: one}
- learned: {by: all, instance: two}
expectations: []
must_happen:
- fact: both were learned
  lines:
    event: value_learned
    count: 6
notice: The last record of a full segment names the next one.
