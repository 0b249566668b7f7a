# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
pre_vote: false
title: A retried write is applied twice
variant: no-sessions
breaks: L3
predict: >-
  One client writes apple, and another then writes pear. The first client
  retries its write. Which value does the key have in the end?
nodes: 3
steps:
  - say: A client writes apple.
    put: {name: apple, key: fruit, value: apple, at: n1}
  - say: A second client asks to replace it with pear.
    put: {name: pear, key: fruit, value: pear, at: n1}
  - say: The first client retries, as it would if its reply had been lost.
    retry: {name: again, of: apple, at: n1}
  - get: {name: read, key: fruit, at: n1}
  - applied: {}
expectations:
  - answer: {of: again, value: pear, revision: 4}
    fact: the retry takes effect as a third write
  - answer: {of: read, value: apple}
    fact: the second client's pear is lost
notice: >-
  It is apple again. All nodes agree on every slot, but one write has two slots
  and takes effect in both. The correct store keeps the number and result of
  each session's last write, and answers the retry with that result.
