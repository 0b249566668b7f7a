# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A restart makes a retried write look new
variant: snapshot-without-sessions
breaks: L2
predict: >-
  One client writes apple, and another then writes pear. n1 restarts from its
  checkpoint, and the first client retries its write there. Do n1 and n2 then
  have the same value?
nodes: 3
settings: {checkpoint_slot_count: 1}
steps:
  - say: A client writes apple, and a second client will replace it with pear.
    put: {name: apple, key: fruit, value: apple, at: n1}
  - put: {name: pear, key: fruit, value: pear, at: n1}
  - applied: {}
  - wait: {event: checkpoint_persisted, node: n1, slot: 2}
  - say: n1 is killed, and will restart from its checkpoint.
    kill: n1
  - start: n1
  - say: The first client retries, as it would if its reply had been lost.
    retry: {name: again, of: apple, at: n1}
  - say: The key is read at n1, and will then be read at n2.
    get: {name: at-n1, key: fruit, at: n1}
  - get: {name: at-n2, key: fruit, at: n2}
expectations:
  - answer: {of: at-n1, value: apple}
    fact: n1 runs the write again, and has apple
  - answer: {of: at-n2, value: pear}
    fact: n2 recognises the retry, and still has pear
notice: >-
  No, although they have applied the same slots. The sessions decide whether a
  write takes effect, so they are part of the replicated state. A snapshot must
  contain them, just like the keys.
