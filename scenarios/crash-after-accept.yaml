# yaml-language-server: $schema=schema.json
version: 1
title: The acceptor that completes a majority is killed before it can say so
predict: >-
  n1, n2 and n3 are asked to accept apple. n3 writes it to disk and is killed
  before its reply: apple is chosen, and nobody alive knows. n5 wants pear and
  asks n3, n4 and itself. What will be chosen?
nodes: 5
instances: [synced, unsynced]
settings:
  # n1 waits for its third acceptance, however long n3 takes to come back.
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1's Accepts reach n1, n2 and n3 only. n3 is to be killed once apple is on its disk.
    hold: {name: accepts, from: n1, to: [n4, n5], kinds: accept}
  - failpoint: {node: n3, point: after_sync, kind: accept, instance: synced}
  - propose: {name: apple, at: n1, value: apple, instance: synced, background: true}
  - exits: n3
  - wait: {event: accepted_received, node: n1, instance: synced, source: [n1, n2], count: 2, each: source}
  - say: n3 comes back and reads its disk.
    start: n3
  - say: n5 knows nothing of apple and wants pear. It hears n3, n4 and itself.
    hold: {name: prepares, from: n5, to: [n1, n2], kinds: prepare}
  - propose: {name: pear, at: n5, value: pear, instance: synced}
  - say: "The same again, but n3 is killed between the write and its sync."
    failpoint: {node: n3, point: before_sync, kind: accept, instance: unsynced}
  - propose: {name: kiwi, at: n1, value: kiwi, instance: unsynced, background: true}
  - exits: n3
  - wait: {event: accepted_received, node: n1, instance: unsynced, source: [n1, n2], count: 2, each: source}
  - start: n3
  - propose: {name: lemon, at: n5, value: lemon, instance: unsynced}
  - say: All that was held goes on, and everybody learns.
    release: {name: accepts}
  - release: {name: prepares}
  - await: [apple, kiwi]
  - learned: {by: all, instance: synced, value: apple}
  - learned: {by: all, instance: unsynced, value: kiwi}
expectations:
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - answer: {of: lemon, outcome: ok, value: kiwi, yours: false}
    fact: n5's second client is told that kiwi is chosen and its lemon is not
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told in the end that its value, apple, is chosen
  - learned: {by: all, instance: synced, value: apple}
  - learned: {by: all, instance: unsynced, value: kiwi}
must_happen:
  - fact: apple was on n3's disk, its process ended with 137, and no acceptance had left
    lines:
      - {event: accept_sent, instance: synced, node: n1, ballot: $ballot, value: apple}
      - absent: {event: accepted_sent, node: n3, instance: synced}
      - {event: failpoint_hit, node: n3, instance: synced}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: synced, accepted.value: apple, accepted.ballot: $ballot}
  - fact: nobody knew that apple was chosen until n5 pushed it
    lines:
      - {event: node_exited, of: n3, exit_code: 137}
      - absent: {event: value_learned, instance: synced}
      - {event: accept_sent, instance: synced, node: n5, value: apple, wanted: pear, reported_by: n3}
  - fact: what was written and not synced was there as well, for a kill leaves the page cache
    lines:
      - {event: failpoint_hit, node: n3, instance: unsynced}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: unsynced, accepted.value: kiwi}
notice: >-
  Chosen is a fact about disks, not about what anybody knows. n3's disk alone
  carried the choice to n5's majority. Had n3 replied first and written later,
  the kill could have unmade a choice that its proposer already knew.
broken_by: [reply-before-write, promise-omits-accepted]
