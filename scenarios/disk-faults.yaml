# yaml-language-server: $schema=schema.json
version: 1
title: Disks that fail, change a byte, or are gone
predict: >-
  A sync of n3 fails. n4 is killed, and a byte of its disk changes while it is
  down. n5 is killed, and its disk is gone. Which of the three may come back,
  and what must it not do before?
nodes: 5
instances: [failing, changed, gone]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: The next sync of n3 fails, and n1 wants apple.
    disk_fault: {node: n3, fault: fail_sync}
  - propose: {name: apple, at: n1, value: apple, instance: failing}
  - exits: {node: n3, code: 4}
  - say: n3 is started again. It reads what is there, and syncs that before it serves.
    start: n3
  - learned: {by: all, instance: failing, value: apple}
  - say: n4 is killed, and a byte of its last record changes.
    kill: n4
  - disk_fault: {node: n4, fault: corrupt}
  - refuses: n4
  - propose: {name: pear, at: n1, value: pear, instance: changed}
  - say: n5 is killed, and its disk is gone.
    kill: n5
  - disk_fault: {node: n5, fault: lose}
  - refuses: n5
  - propose: {name: kiwi, at: n1, value: kiwi, instance: gone}
  - learned: {by: [n1, n2, n3], instance: gone, value: kiwi}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: four of five go on without n3
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: four of five go on without n4
  - answer: {of: kiwi, outcome: ok, value: kiwi, yours: true}
    fact: and the last three without n5
must_happen:
  - fact: n3 ended itself, and no reply had left that the failed sync was for
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n3]]}
      - absent: {event: promise_sent, node: n3, instance: failing}
      - absent: {event: accepted_sent, node: n3, instance: failing}
      - {event: node_stopped, node: n3, reason: {contains: Input/output error}}
      - {event: node_exited, of: n3, exit_code: 4}
      - {event: node_started, node: n3}
  - fact: n4 refused a record that does not verify
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n4]]}
      - absent: {event: node_started, node: n4}
      - {event: node_exited, of: n4, exit_code: 3}
  - fact: n5 refused an empty disk, and made no new one
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n5]]}
      - absent: {event: node_started, node: n5}
      - {event: node_exited, of: n5, exit_code: 3}
notice: >-
  A node that has lost what it promised is worth less than none: alive it could
  promise the opposite. So n4 and n5 stay down, and a majority goes on. A failed
  sync is never tried again, for the kernel may call pages clean that are on no
  disk; only a new start finds out what is there.
broken_by: [promises-copied, corrupt-skipped, disk-reformatted]
