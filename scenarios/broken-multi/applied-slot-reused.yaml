# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A new leader overwrites a slot that it has applied
variant: applied-slot-reused
breaks: R5
predict: >-
  While the candidate n2 waits for its Promises, it learns that apple is chosen
  in slot 1. Then the Promises arrive, and none reports a value. In which slot
  does n2 propose pear?
nodes: 5
manual: true
steps:
  - say: n1 will become the leader, but only n1 and n2 will accept its apple.
    put: {name: apple, key: fruit, value: apple, at: n1}
  - deliver: {kind: prepare, from: n1, to: n1}
  - deliver: {kind: prepare, from: n1, to: n2}
  - deliver: {kind: prepare, from: n1, to: n3}
  - deliver: {kind: promise, from: n1, to: n1}
  - deliver: {kind: promise, from: n2, to: n1}
  - deliver: {kind: promise, from: n3, to: n1}
  - deliver: {kind: accept, from: n1, to: n1}
  - deliver: {kind: accept, from: n1, to: n2}
  - say: n2 will start an election for pear. Three empty Promises will be delayed.
    put: {name: pear, key: fruit, value: pear, at: n2}
  - fire: {node: n2, timer: election}
  - deliver: {kind: prepare, from: n2, to: n3}
  - deliver: {kind: prepare, from: n2, to: n4}
  - deliver: {kind: prepare, from: n2, to: n5}
  - say: The first client retries at n3, which will get apple chosen in slot 1.
    retry: {name: again, of: apple, at: n3}
  - fire: {node: n3, timer: election}
  - deliver: {kind: prepare, from: n3, to: n3}
  - deliver: {kind: prepare, from: n3, to: n4}
  - deliver: {kind: prepare, from: n3, to: n5}
  - deliver: {kind: promise, from: n3, to: n3}
  - deliver: {kind: promise, from: n4, to: n3}
  - deliver: {kind: promise, from: n5, to: n3}
  - deliver: {kind: accept, from: n3, to: n3}
  - deliver: {kind: accept, from: n3, to: n4}
  - deliver: {kind: accept, from: n3, to: n5}
  - deliver: {kind: accepted, from: n3, to: n3}
  - deliver: {kind: accepted, from: n4, to: n3}
  - deliver: {kind: accepted, from: n5, to: n3}
  - say: n1 will learn that from n3, and its Commit will make n2 apply apple.
    deliver: {kind: accept, from: n1, to: n3}
  - deliver: {kind: entries, from: n3, to: n1}
  - fire: {node: n1, timer: resend}
  - deliver: {kind: commit, from: n1, to: n2}
  - await: apple
  - say: n1 is killed, and so forgets that it has applied slot 1.
    kill: n1
  - start: n1
  - say: The delayed Promises will arrive, and n2 will propose pear in slot 1.
    deliver: {kind: promise, from: n3, to: n2}
  - deliver: {kind: promise, from: n4, to: n2}
  - deliver: {kind: promise, from: n5, to: n2}
  - say: Its Accept also says that slot 1 is chosen, so n1 will apply pear.
    deliver: {kind: accept, from: n2, to: n1}
expectations:
  - answer: {of: apple}
    fact: the write of apple is acknowledged
must_happen:
  - fact: n1 applied slot 1 twice, the second time after n2 proposed pear there
    lines:
      - {event: slot_applied, node: n1, slot: 1}
      - {event: slot_opened, node: n2, slot: 1, commands.0.value: pear}
      - {event: slot_applied, node: n1, slot: 1}
notice: >-
  In slot 1, so n1 holds pear where n2 and n3 hold apple. A correct candidate
  starts a new ballot when it applies the first slot of its Prepare. It ignores
  the old Promises, and never sends the Accept of the last step.
