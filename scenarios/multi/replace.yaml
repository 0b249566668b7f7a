# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A node gets a new disk and votes again
predict: >-
  n3 fails and its disk is out of reach, along with every promise on it. How can
  n3 safely vote again with an empty disk? And what if the old disk comes back?
nodes: 3
settings: {checkpoint_slot_count: 4}
steps:
  - say: The first write will make n1 the leader.
    put: {key: fruit, value: apple, at: n1}
  - applied: {}
  - say: n3 fails, and its disk is out of reach. The other two keep working.
    kill: n3
  # Two clients fill at least 12 slots, so that the new disk needs a snapshot.
  - workload: {clients: 2, operations: 24, at: n1}
  - applied: {}
  - say: n3 will be replaced while clients keep calling.
    workload: {name: load, clients: 2, operations: 30, seed: 2, at: n1, background: true}
  - replace: n3
  - await: load
  - applied: {}
  - say: n2 is killed, so a write now needs the vote of n3's new disk.
    kill: n2
  - put: {name: write, key: fruit, value: pear, at: n1}
  - applied: {}
  - say: n3's old disk will come back. It is in epoch 0 and knows nothing of pear.
    kill: n3
  - restore_disk: n3
  - start: n3
  - applied: {}
  - say: n1 and n3 are running, but the old disk cannot vote, so a write must wait.
    put: {name: waiting, key: fruit, value: plum, at: n1, background: true}
  # The write is still unanswered after a full election timeout.
  - wait: {event: multi_timer_fired, node: n1, timer: election, count: 2}
    new: true
  - say: n2 returns and completes the quorum.
    start: n2
  - await: waiting
  - applied: {}
expectations:
  - answer: {of: write}
    fact: a write succeeds with only n1 and the replaced n3
  - answer: {of: waiting, value: pear}
    fact: the write that had to wait finds the value that the new disk voted for
must_happen:
  - fact: n3 installed a snapshot before the replacement ended
    lines:
      - {event: disk_changed, of: n3, change: new}
      - {event: snapshot_installed, node: n3}
      - {event: replacement_finished, of: n3, outcome: ok}
  - fact: every client was served throughout
    lines: {event: command_completed, outcome: ok, count: 57}
  - fact: the new disk's vote was part of a quorum
    lines:
      - {event: slot_opened, commands.0.value: pear, slot: $slot}
      - {event: multi_accepted_received, source: n3, slot: $slot}
  - fact: the last write was chosen only with n2's vote
    lines:
      - {event: slot_opened, commands.0.value: plum, slot: $slot}
      - {event: multi_accepted_received, source: n2, slot: $slot}
  - fact: the old disk never voted after its return
    lines:
      - {event: disk_changed, of: n3, change: restored}
      - absent: {event: multi_persisted, node: n3}
show:
  - - {event: command_invoked, value: pear}
    - {event: multi_accepted_received, source: n3}
  - - {event: disk_changed, change: restored}
    - {event: multi_accepted_received, source: n2}
notice: >-
  The other nodes choose `admit`, a command that names the new disk. It ends the
  epoch, and the new disk votes only in later slots, in which n3 has promised
  nothing. The store names one voting disk for each node, so the old disk learns
  that it was replaced as soon as it catches up, and cannot vote.
