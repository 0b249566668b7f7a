# yaml-language-server: $schema=schema.json
version: 1
title: Six steps over one run
predict: >-
  n1 wants apple, n5 wants pear, and each outbids the other. Then apple is on
  three disks, and nobody has noticed. A wall goes up, a node is killed, a third
  client comes late. How many values will be chosen?
nodes: 5
instances: [first, fruit]
settings:
  # Who is refused comes back at once; who waits, waits as long as it takes.
  backoff: false
  patience_ms: 60000
  own_ballots: false
steps:
  - say: A client asks n2 to have lemon chosen. Nobody is in its way.
    propose: {name: lemon, at: n2, value: lemon, instance: first}
  - learned: {by: all, instance: first, value: lemon}
  - say: n1 wants apple. Its Accepts are slow.
    hold: {name: accepts, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, instance: fruit, background: true}
  - wait: {event: message_held, node: n1, instance: fruit, kind: accept, count: 5, each: to}
  - say: n5 wants pear, and outbids n1.
    propose: {name: pear, at: n5, value: pear, instance: fruit, background: true}
  - wait: {event: message_held, node: n5, instance: fruit, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, instance: fruit, to: n5, count: 5, each: node}
  - say: n1's Accepts come too late. It is back at once, with a higher number.
    release: {name: accepts, first: 5, from: n1}
  - wait: {event: message_held, node: n1, instance: fruit, kind: accept, count: 5, each: to}
    new: true
  - say: This time they reach n1, n2 and n3 in time. The answers are slow.
    hold: {name: answers, to: n1, kinds: accepted}
  - release: {name: accepts, first: 1, from: n1, to: n1}
  - release: {name: accepts, first: 1, from: n1, to: n2}
  - release: {name: accepts, first: 1, from: n1, to: n3}
  - wait: {event: accepted_sent, instance: fruit, value: apple, to: n1, count: 3, each: node}
  - say: n5's Accepts come too late, and n5 is back with a higher number. It hears n3, n4 and itself.
    hold: {name: prepares, from: n5, to: [n1, n2], kinds: prepare}
  - release: {name: accepts, first: 5, from: n5}
  - wait: {event: message_held, node: n5, instance: fruit, kind: accept, count: 5, each: to}
    new: true
  - say: A wall goes up between n1, n2 and the others.
    partition: [[n1, n2], [n3, n4, n5]]
  - say: n3 is killed. On this side only n3 knew of apple.
    kill: n3
  - say: n5's Accepts reach n4 and n5. Two of five are no majority.
    release: {name: accepts, first: 1, from: n5, to: n4}
  - release: {name: accepts, first: 1, from: n5, to: n5}
  - wait: {event: accepted_received, node: n5, instance: fruit, source: [n4, n5], count: 2, each: source}
  - say: n3 comes back, and reads its disk.
    start: n3
  - say: n4 is kept from hearing what is chosen.
    hold: {name: news, kinds: learn, to: n4, instance: fruit}
  - say: n5's Accept reaches n3.
    release: {name: accepts, first: 1, from: n5, to: n3}
  - await: pear
  - say: The wall comes down, and what was held goes on.
    heal: partition
  - release: {name: prepares}
  - release: {name: answers}
  - release: {name: accepts}
  - await: apple
  - learned: {by: [n1, n2, n3, n5], instance: fruit, value: apple}
  - say: n4, who has not heard that anything is chosen, wants cherry.
    propose: {name: cherry, at: n4, value: cherry, instance: fruit}
  - release: {name: news}
  - learned: {by: all, instance: fruit, value: apple}
expectations:
  - answer: {of: lemon, outcome: ok, value: lemon, yours: true}
    fact: n2's client is told that its value, lemon, is chosen
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - answer: {of: cherry, outcome: ok, value: apple, yours: false}
    fact: n4's client is told that apple is chosen and its cherry is not
  - learned: {by: all, instance: fruit, value: apple}
must_happen:
  - fact: n1 and n5 outbid each other before anything was accepted
    lines:
      - {event: prepare_sent, instance: fruit, node: n1, ballot: $one}
      - {event: prepare_sent, instance: fruit, node: n5, ballot: $two}
      - absent: {event: accepted_sent, instance: fruit}
      - {event: nack_sent, instance: fruit, to: n1, promised: $two, request: accept}
      - absent: {event: accepted_sent, instance: fruit}
      - {event: prepare_sent, instance: fruit, node: n1, ballot: {above: $two}}
  - fact: apple was on three disks and nobody knew that it was chosen when n5 had to push it
    lines:
      - {event: accepted_sent, instance: fruit, value: apple, to: n1, count: 3, each: node}
      - absent: {event: value_learned, instance: fruit}
      - {event: accept_sent, instance: fruit, node: n5, value: apple, wanted: pear, reported_by: n3}
  - fact: n3 was killed behind the wall, and its disk still had apple
    lines:
      - {event: fault_applied, fault: partition}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: fruit, accepted.value: apple}
      - {event: accepted_sent, node: n3, instance: fruit, value: apple, to: n5}
      - {event: value_learned, node: n5, instance: fruit, value: apple}
      - {event: fault_undone, fault: partition}
  - fact: the late client's proposer asked for promises, and pushed apple
    lines:
      - {event: fault_undone, fault: partition}
      - {event: prepare_sent, instance: fruit, node: n4}
      - {event: accept_sent, instance: fruit, node: n4, value: apple, wanted: cherry, reported_by: "*"}
notice: >-
  apple was chosen when the third disk had it, before anybody knew. From then on
  every majority that anyone could ask had met it, so whoever came later, with
  whatever number and whatever wish, could only choose apple again.
broken_by: [ignore-accepted, promise-omits-accepted]
