# yaml-language-server: $schema=schema.json
version: 1
title: Five instances show why Paxos needs its main rules
predict: >-
  The five instances meet a late proposer, conflicting reports, a crash, a
  partition and duelling proposers. Which of these can delay a decision, and
  which can change one?
nodes: 5
instances: [late, reports, crash, partition, duel]
settings:
  # A rejected proposer retries at once, and a waiting one does not time out.
  backoff: false
  patience_ms: 60000
  own_ballots: false
steps:
  - say: n1 proposes apple, and n1, n2 and n3 will accept it.
    hold: {name: far, from: n1, to: [n4, n5], kinds: [prepare, accept], instance: late}
  - hold: {name: news, kinds: learn, instance: late}
  - propose: {name: apple, at: n1, value: apple, instance: late}
  - say: n5 has not learned apple. It proposes pear to n3, n4 and n5.
    hold: {name: near, from: n5, to: [n1, n2], kinds: [prepare, accept], instance: late}
  - propose: {name: pear, at: n5, value: pear, instance: late}
  - release: {name: news}
  - release: {name: far}
  - release: {name: near}
  - learned: {by: all, instance: late}

  - say: In instance 2, n1 proposes lemon, but only n1 and n5 will accept it.
    hold: {name: lemons, from: n1, to: [n2, n3, n4], kinds: accept, instance: reports}
  - propose: {name: lemon, at: n1, value: lemon, instance: reports, background: true}
  - wait: {event: promise_sent, instance: reports, to: n1, count: 5, each: node}
  - wait: {event: accepted_received, instance: reports, node: n1, count: 2, each: source}
  - say: n3 proposes cherry in a higher ballot, but only n3 will accept it.
    hold: {name: unasked, from: n3, to: [n1, n5], kinds: prepare, instance: reports}
  - hold: {name: cherries, from: n3, to: [n1, n2, n4, n5], kinds: accept, instance: reports}
  - propose: {name: cherry, at: n3, value: cherry, instance: reports, background: true}
  - wait: {event: accepted_received, instance: reports, node: n3}
  - say: n5 is asked for kiwi. Two Promises will report lemon, and one cherry.
    hold: {name: slow, from: n5, to: [n2, n4], kinds: prepare, instance: reports}
  - propose: {name: kiwi, at: n5, value: kiwi, instance: reports}
  - await: [lemon, cherry]
  - learned: {by: all, instance: reports}
  - release: {name: lemons}
  - release: {name: unasked}
  - release: {name: cherries}
  - release: {name: slow}

  - say: In instance 3, n1, n2 and n3 will accept plum. Then n3 will crash and restart.
    hold: {name: plums, from: n1, to: [n4, n5], kinds: accept, instance: crash}
  - hold: {name: result, kinds: learn, instance: crash}
  - propose: {name: plum, at: n1, value: plum, instance: crash}
  - wait: {event: promise_sent, instance: crash, to: n1, count: 5, each: node}
  - kill: n3
  - start: n3
  - release: {name: result}
  - release: {name: plums}
  - learned: {by: all, instance: crash}

  - say: A partition cuts off n1 and n2. Both sides will propose in instance 4.
    partition: [[n1, n2], [n3, n4, n5]]
  - propose: {name: fig, at: n1, value: fig, instance: partition, background: true}
  - wait: {event: promise_received, instance: partition, node: n1, count: 2, each: source}
  - propose: {name: mango, at: n4, value: mango, instance: partition}
  - learned: {by: [n3, n4, n5], instance: partition}
  - say: The partition heals.
    heal: partition
  - await: fig
  - learned: {by: all, instance: partition}

  - say: In instance 5, Accepts are slow, so n1 and n5 will preempt each other.
    hold: {name: accepts, kinds: accept, instance: duel}
  - propose: {name: lime, at: n1, value: lime, instance: duel, background: true}
  - wait: {event: message_held, node: n1, instance: duel, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, instance: duel, to: n1, count: 5, each: node}
  - propose: {name: peach, at: n5, value: peach, instance: duel, background: true}
  - wait: {event: message_held, node: n5, instance: duel, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, instance: duel, to: n5, count: 5, each: node}
  - release: {name: accepts, first: 5, from: n1}
  - wait: {event: message_held, node: n1, instance: duel, kind: accept, count: 5, each: to}
    new: true
  - wait: {event: promise_sent, instance: duel, to: n1, count: 5, each: node}
    new: true
  - release: {name: accepts, first: 5, from: n5}
  - wait: {event: message_held, node: n5, instance: duel, kind: accept, count: 5, each: to}
    new: true
  - wait: {event: promise_sent, instance: duel, to: n5, count: 5, each: node}
    new: true
  - say: With back-off, n1 will wait before it retries, so n5 can finish.
    configure: {backoff: true, backoff_base_ms: 2000, backoff_most_ms: 4000}
  # The wait is random. If it is very short, this still keeps n1 from preempting n5.
  - hold: {name: retry, from: n1, kinds: prepare, instance: duel}
  - release: {name: accepts, first: 5, from: n1}
  - wait: {event: timer_set, node: n1, instance: duel, timer: retry}
    new: true
  - release: {name: accepts}
  - await: [lime, peach]
  - release: {name: retry}
  - learned: {by: all, instance: duel}
expectations:
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: the late client is told that apple is chosen and its pear is not
  - answer: {of: kiwi, outcome: ok, value: cherry, yours: false}
    fact: of the two reported values, the one with the higher ballot is chosen
  - learned: {by: all, instance: crash, value: plum}
  - answer: {of: fig, outcome: ok, value: mango, yours: false}
    fact: the minority's client is told the value that the majority chose
  - answer: {of: lime, outcome: ok, value: peach, yours: false}
    fact: the duel ends with one value, peach
must_happen:
  - fact: n5 was asked for pear, but had to propose apple, which n3 reported
    lines:
      - {event: accept_sent, instance: late, node: n5, value: apple, wanted: pear, reported_by: n3}
  - fact: two Promises reported lemon, but n5 proposed cherry, which had the higher ballot
    lines:
      - {event: promise_received, instance: reports, node: n5, accepted.value: lemon, count: 2, each: source}
      - {event: accept_sent, instance: reports, node: n5, value: cherry, reported_by: n3}
  - fact: n3 was killed, and recovered plum from disk
    lines:
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: crash, accepted.value: plum}
  - fact: n1 and n5 rejected each other's ballots before any value was accepted
    lines:
      - {event: prepare_sent, instance: duel, node: n1}
      - absent: {event: accepted_sent, instance: duel}
      - {event: nack_received, instance: duel, node: n1}
      - absent: {event: accepted_sent, instance: duel}
      - {event: nack_received, instance: duel, node: n5}
show:
  - {event: accept_sent, instance: late, node: n5}
  - {event: accept_sent, instance: reports, node: n5}
  - {event: state_recovered, node: n3, instance: crash}
  - {event: fault_applied, fault: partition}
  - {event: nack_received, instance: duel, node: n1}
notice: >-
  The partition and the duel delayed a decision, but nothing changed one. Any
  two majorities share an acceptor, that acceptor keeps its state on disk, and
  a proposer must adopt the value with the highest reported ballot.
broken_by: [ignore-accepted, promise-omits-accepted]
