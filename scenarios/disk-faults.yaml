# yaml-language-server: $schema=schema.json
version: 1
title: A node with a damaged disk must not vote
predict: >-
  A sync fails on n3. n4 is killed, and a byte on its disk is corrupted. n5 is
  killed, and its disk is lost. Which of the three may restart, and what must
  it do before it replies to a request?
nodes: 5
instances: [failing, changed, gone]
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - say: n1 proposes apple, and the next sync on n3 will fail.
    disk_fault: {node: n3, fault: fail_sync}
  - propose: {name: apple, at: n1, value: apple, instance: failing}
  - exits: {node: n3, code: 4}
  - say: n3 restarts, and rewrites its last segment before it serves requests.
    start: n3
  - learned: {by: all, instance: failing, value: apple}
  - say: Before a second instance, n4 is killed. Its last record will be corrupted.
    kill: n4
  - disk_fault: {node: n4, fault: corrupt}
  - refuses: n4
  - propose: {name: pear, at: n1, value: pear, instance: changed}
  - say: Before a third instance, n5 is killed. Its disk will be lost.
    kill: n5
  - disk_fault: {node: n5, fault: lose}
  - refuses: n5
  - propose: {name: kiwi, at: n1, value: kiwi, instance: gone}
  - learned: {by: [n1, n2, n3], instance: gone, value: kiwi}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: four of five nodes choose apple without n3
  - answer: {of: pear, outcome: ok, value: pear, yours: true}
    fact: four of five nodes choose pear without n4
  - answer: {of: kiwi, outcome: ok, value: kiwi, yours: true}
    fact: the remaining three nodes choose kiwi without n4 and n5
must_happen:
  - fact: n3 exited after the failed sync, without sending the reply that depended on it
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n3]]}
      - absent: {event: promise_sent, node: n3, instance: failing}
      - absent: {event: accepted_sent, node: n3, instance: failing}
      - {event: node_stopped, node: n3, reason: {contains: Input/output error}}
      - {event: node_exited, of: n3, exit_code: 4}
      - {event: node_started, node: n3}
  - fact: n4 refused to start because a record failed its checksum
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n4]]}
      - absent: {event: node_started, node: n4}
      - {event: node_exited, of: n4, exit_code: 3}
  - fact: n5 refused to start with an empty disk, and did not format it
    lines:
      - {event: fault_applied, fault: disk_fault, targets: [[n5]]}
      - absent: {event: node_started, node: n5}
      - {event: node_exited, of: n5, exit_code: 3}
show:
  - {event: fault_applied, fault: disk_fault, count: 3}
  - {event: node_exited, of: n3, exit_code: 4}
  - {event: node_exited, exit_code: 3, count: 2, each: of}
notice: >-
  An acceptor that has lost its promises is worse than one that is down,
  because it could break them. So n4 and n5 refuse to start, and the majority
  continues. A failed sync is never retried, because the kernel may mark pages
  as clean that never reached the disk. The node exits, and at its restart
  writes its last segment to a new file and syncs that.
broken_by: [promises-copied, corrupt-skipped, disk-reformatted]
