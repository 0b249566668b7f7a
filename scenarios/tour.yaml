# yaml-language-server: $schema=schema.json
version: 1
title: A chosen value survives rivals, a partition and a crash
predict: >-
  n1 proposes apple, n5 proposes pear, and each preempts the other. Then three
  acceptors accept apple, but no node has learned that. The network is
  partitioned, a node is killed, and a third client arrives late. How many
  values will be chosen in that instance?
nodes: 5
instances: [first, fruit]
settings:
  # A rejected proposer retries at once, and a waiting one does not time out.
  backoff: false
  patience_ms: 60000
  own_ballots: false
steps:
  - say: A client asks n2 to propose lemon, with no competition.
    propose: {name: lemon, at: n2, value: lemon, instance: first}
  - learned: {by: all, instance: first, value: lemon}
  - say: In a second instance, n1 proposes apple, but its Accepts will be slow.
    hold: {name: accepts, kinds: accept}
  - propose: {name: apple, at: n1, value: apple, instance: fruit, background: true}
  - wait: {event: message_held, node: n1, instance: fruit, kind: accept, count: 5, each: to}
  - say: n5 proposes pear with a higher ballot, which will preempt n1.
    propose: {name: pear, at: n5, value: pear, instance: fruit, background: true}
  - wait: {event: message_held, node: n5, instance: fruit, kind: accept, count: 5, each: to}
  - wait: {event: promise_sent, instance: fruit, to: n5, count: 5, each: node}
  - say: n1's Accepts will be rejected, and it will retry with a higher ballot.
    release: {name: accepts, first: 5, from: n1}
  - wait: {event: message_held, node: n1, instance: fruit, kind: accept, count: 5, each: to}
    new: true
  - say: This time n1, n2 and n3 will accept apple, but their replies will be slow.
    hold: {name: answers, to: n1, kinds: accepted}
  - release: {name: accepts, first: 1, from: n1, to: n1}
  - release: {name: accepts, first: 1, from: n1, to: n2}
  - release: {name: accepts, first: 1, from: n1, to: n3}
  - wait: {event: accepted_sent, instance: fruit, value: apple, to: n1, count: 3, each: node}
  - say: n5's Accepts will be rejected, and it will retry with n3, n4 and n5.
    hold: {name: prepares, from: n5, to: [n1, n2], kinds: prepare}
  - release: {name: accepts, first: 5, from: n5}
  - wait: {event: message_held, node: n5, instance: fruit, kind: accept, count: 5, each: to}
    new: true
  - say: A partition separates n1 and n2 from the other nodes.
    partition: [[n1, n2], [n3, n4, n5]]
  - say: n3, the only acceptor on its side that accepted apple, is killed.
    kill: n3
  - say: n5's Accepts will reach n4 and n5, but two of five are not a majority.
    release: {name: accepts, first: 1, from: n5, to: n4}
  - release: {name: accepts, first: 1, from: n5, to: n5}
  - wait: {event: accepted_received, node: n5, instance: fruit, source: [n4, n5], count: 2, each: source}
  - say: n3 restarts and recovers its state from disk.
    start: n3
  - say: Learn messages to n4 are held back.
    hold: {name: news, kinds: learn, to: n4, instance: fruit}
  - say: n5's Accept to n3 is released.
    release: {name: accepts, first: 1, from: n5, to: n3}
  - await: pear
  - say: The partition heals, and the held Paxos messages are released.
    heal: partition
  - release: {name: prepares}
  - release: {name: answers}
  - release: {name: accepts}
  - await: apple
  - learned: {by: [n1, n2, n3, n5], instance: fruit, value: apple}
  - say: n4 has not learned that apple is chosen, and proposes cherry.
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
  - fact: n1 and n5 preempted each other before any value was accepted
    lines:
      - {event: prepare_sent, instance: fruit, node: n1, ballot: $one}
      - {event: prepare_sent, instance: fruit, node: n5, ballot: $two}
      - absent: {event: accepted_sent, instance: fruit}
      - {event: nack_sent, instance: fruit, to: n1, promised: $two, request: accept}
      - absent: {event: accepted_sent, instance: fruit}
      - {event: prepare_sent, instance: fruit, node: n1, ballot: {above: $two}}
  - fact: three acceptors had accepted apple, and no node had learned it, when n5 had to propose it
    lines:
      - {event: accepted_sent, instance: fruit, value: apple, to: n1, count: 3, each: node}
      - absent: {event: value_learned, instance: fruit}
      - {event: accept_sent, instance: fruit, node: n5, value: apple, wanted: pear, reported_by: n3}
  - fact: n3 was killed during the partition, and recovered apple from disk
    lines:
      - {event: fault_applied, fault: partition}
      - {event: node_exited, of: n3, exit_code: 137}
      - {event: state_recovered, node: n3, instance: fruit, accepted.value: apple}
      - {event: accepted_sent, node: n3, instance: fruit, value: apple, to: n5}
      - {event: value_learned, node: n5, instance: fruit, value: apple}
      - {event: fault_undone, fault: partition}
  - fact: n4 ran phase 1 for the late client, and proposed apple instead of cherry
    lines:
      - {event: fault_undone, fault: partition}
      - {event: prepare_sent, instance: fruit, node: n4}
      - {event: accept_sent, instance: fruit, node: n4, value: apple, wanted: cherry, reported_by: "*"}
show:
  - {event: nack_received, instance: fruit, node: n1}
  - {event: fault_applied, fault: partition}
  - {event: state_recovered, node: n3, instance: fruit}
  - {event: accept_sent, instance: fruit, node: n5, value: apple}
  - {event: accept_sent, instance: fruit, node: n4, value: apple}
notice: >-
  apple was chosen when the third acceptor accepted it in the same ballot,
  before any node knew. From then on, every majority included an acceptor that
  had accepted apple. So every higher ballot had to propose apple, whatever its
  client asked for.
broken_by: [ignore-accepted, promise-omits-accepted]
