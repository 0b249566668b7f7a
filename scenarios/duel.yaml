# yaml-language-server: $schema=schema.json
version: 1
title: Two proposers outbid each other, until they back off
predict: >-
  An Accept is slow: before it arrives, the rival has promises for a higher
  number. Whoever is refused tries again at once. When will a value be chosen?
  And what changes when both wait a while, by chance, before they try again?
nodes: 5
instances: [fruit]
settings: {backoff: false, own_ballots: false, patience_ms: 60000}
steps:
  - say: The gates hold every Accept until its rival has outbid it.
    hold: {name: slow, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, background: true}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
  - propose: {name: pear, at: n5, value: pear, background: true}
  - wait: {event: message_held, node: n5, kind: accept, count: 5, each: to}
  - say: Ten rounds without back-off. Each time the refused one is back, with a higher number.
    repeat:
      times: 5
      steps:
        - release: {name: slow, first: 5, from: n1}
        - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
          new: true
        - release: {name: slow, first: 5, from: n5}
        - wait: {event: message_held, node: n5, kind: accept, count: 5, each: to}
          new: true
  - say: From now on whoever is refused waits, by chance, longer each time.
    configure: {backoff: true, backoff_base_ms: 400, backoff_most_ms: 4000}
  - say: n1 is refused, and waits before it outbids n5.
    release: {name: slow, first: 5, from: n1}
  - wait: {event: message_held, node: n1, kind: accept, count: 5, each: to}
    new: true
    limit_s: 30
  - say: n5 is refused, and waits, too.
    release: {name: slow, first: 5, from: n5}
  - wait: {event: timer_set, node: n5, timer: retry}
    new: true
  - say: While n5 waits, n1's Accepts arrive.
    release: {name: slow}
  - await: [apple, pear]
    limit_s: 60
  - learned: {by: all}
expectations:
  - answer: {of: apple, outcome: ok}
    fact: n1's client is told which value is chosen
  - answer: {of: pear, outcome: ok}
    fact: n5's client is told which value is chosen
must_happen:
  - fact: ten ballots were given up without back-off, and nobody learned anything
    lines:
      - {event: run_started}
      - absent: {event: value_learned}
      - {event: nack_received, hopeless: true, count: 10, each: ballot}
      - absent: {event: value_learned}
      - {event: settings_changed, settings.backoff: true}
  - fact: with back-off somebody waited, tried again, and a value was learned
    lines:
      - {event: settings_changed, settings.backoff: true}
      - {event: timer_set, timer: retry, node: $waits}
      - {event: timeout_fired, timer: retry, node: $waits}
      - {event: value_learned}
  - fact: every node learned one and the same value
    lines:
      - {event: value_learned, value: $value, count: 5, each: node}
notice: >-
  The duel broke no rule: safety needs no luck. Progress does, and no protocol
  can promise it on a network that may always be slower than the rival. Waiting
  for a time that chance chooses is what lets one of two get through.
broken_by: [small-quorum]
