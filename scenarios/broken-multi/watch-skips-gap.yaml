# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A watch misses a change
variant: watch-skips-gap
breaks: L6
predict: >-
  While n3 is down, fruit becomes pear at revision 3. n3 catches up from a
  snapshot, and then fruit becomes plum. What does a watch from revision 3
  get first from n3?
nodes: 3
settings: {checkpoint_slot_count: 4}
steps:
  - say: A client writes apple, which will be at revision 2.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n3 is killed, and will miss the change of fruit to pear.
    kill: n3
  - put: {name: pear, key: fruit, value: pear, at: n1}
  # Two clients fill at least 12 slots, so that slot 2 is more than two checkpoints old.
  - workload: {clients: 2, operations: 24, at: n1}
  - say: n3 restarts. It will get a snapshot, with the keys but not their changes.
    start: n3
  - applied: {}
  - put: {key: fruit, value: plum, at: n1}
  - say: The client asks n3 for the changes from revision 3 on.
    watch: {key: fruit, revision: 3, at: n3}
  - applied: {}
expectations:
  - answer: {of: pear, revision: 3}
    fact: fruit becomes pear at revision 3
must_happen:
  - fact: n3 served the watch, although its snapshot had no change of revision 3
    lines:
      - {event: command_completed, revision: 3}
      - {event: snapshot_installed, node: n3}
      - {event: watch_replied, node: n3, since: 2}
notice: >-
  It gets plum, and never hears of pear. A correct node that no longer has the
  requested revision cancels the watch as compacted. The client then knows that
  it must read the key again.
