# yaml-language-server: $schema=../../schema.json
version: 1
title: A Nack applies to only one ballot
variant: stale-nack
breaks: liveness
predict: >-
  n1 is in phase 2 of its second ballot when a Nack for its first ballot
  arrives. Its Accepts were lost, but the network then heals. Does n1 retry?
nodes: 3
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: n3 proposes pear, but will not reach the others, and will give up.
    drop: {name: prepares, from: n3, to: [n1, n2], kinds: prepare, percent: 100}
  - propose: {name: pear, at: n3, value: pear, timeout_ms: 100}
  - say: n1 proposes apple. n3's Nack will be held back, and the Accepts to n2 and n3 lost.
    hold: {name: nacks, from: n3, to: n1, kinds: nack}
  - drop: {name: accepts, from: n1, to: [n2, n3], kinds: accept, percent: 100}
  - propose: {name: apple, at: n1, value: apple, background: true, timeout_ms: 3000}
  - wait: {event: accepted_received, node: n1, ballot: 2.n1}
  - say: The Nack for 1.n1 is released during ballot 2.n1, and the network heals.
    release: {name: nacks}
  - heal: all
  - await: apple
# The correct protocol meets this expectation, and the variant does not.
expectations:
  - answer: {of: apple, outcome: ok, value: apple}
    fact: the client gets the reply that apple is chosen
must_happen:
  - fact: a Nack for the first ballot arrived in phase 2 of the second
    lines:
      - {event: accept_sent, node: n1, ballot: 2.n1}
      - {event: nack_received, node: n1, ballot: 1.n1}
notice: >-
  n1 abandons ballot 2.n1 and cancels its phase timeout, so it never retries. A
  correct proposer ignores the old Nack, times out, and gets apple chosen in its
  next ballot.
