# yaml-language-server: $schema=../schema.json
version: 1
protocol: multi
title: A retried write takes effect only once
predict: >-
  A client writes apple, but its node crashes before it replies. A second client
  then writes pear. The first client retries at another node. Which value does
  the key have in the end?
nodes: 3
steps:
  - say: All nodes will accept a write of apple, but n1 will not hear that.
    cut_one_way: {name: loss, from: [n2, n3], to: n1, kinds: accepted}
  - put: {name: apple, key: fruit, value: apple, at: n1, background: true}
  - wait: {event: multi_accepted_sent, slot: 1, count: 3, each: node}
  - wait: {event: message_dropped, kind: accepted, count: 2, each: source}
  - say: n1 is killed, so the client cannot know whether its write took effect.
    kill: n1
  - await: apple
  - heal: all
  - say: A second client writes pear at n2, which will take over.
    put: {name: pear, key: fruit, value: pear, at: n2}
  - applied: {}
  - say: The first client retries at n3, with the same session and number.
    retry: {name: again, of: apple, at: n3}
  - get: {name: read, key: fruit, at: n2}
  - applied: {}
expectations:
  - answer: {of: apple, outcome: unknown}
  - answer: {of: pear, value: apple, revision: 3}
    fact: pear replaces apple, so the first write did take effect
  - answer: {of: again, revision: 2}
    fact: the retry gets the result of the first attempt
  - answer: {of: read, value: pear, revision: 3}
    fact: the retry does not overwrite pear
must_happen:
  - fact: the retry had the session and number of the first attempt
    lines:
      - {event: command_invoked, to: n1, session: $session, number: $number}
      - {event: command_invoked, to: n3, session: $session, number: $number}
  - fact: n3 answered it from the session's stored result
    lines: {event: commands_answered, node: n3, results.0.repeated: true}
notice: >-
  It stays pear. The store keeps the number and result of each session's last
  write, and this table is replicated like the keys. So any node recognises the
  retry, and returns the first result instead of writing apple again.
