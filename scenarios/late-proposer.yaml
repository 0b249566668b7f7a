# yaml-language-server: $schema=schema.json
version: 1
title: A late proposer comes with the highest number
predict: >-
  apple is chosen, but n5 has not heard of it and proposes pear, with a higher
  number than anybody's. What does a majority of acceptors do, and which value
  does n5 ask them to accept?
nodes: 5
instances: [fruit]
settings: {own_ballots: false}
steps:
  - say: From now on n5 hears no news of what is chosen.
    hold: {name: news, kinds: learn, to: n5}
  - say: n1 wants apple, and nobody is in its way.
    propose: {name: apple, at: n1, value: apple}
  - learned: {by: [n1, n2, n3, n4], value: apple}
  - say: n5, who has not heard that apple is chosen, wants pear.
    propose: {name: pear, at: n5, value: pear}
  - say: The news may reach n5 now; it changes nothing.
    release: {name: news}
  - learned: {by: all, value: apple}
expectations:
  - answer: {of: apple, outcome: ok, value: apple, yours: true}
    fact: n1's client is told that its value, apple, is chosen
  - answer: {of: pear, outcome: ok, value: apple, yours: false}
    fact: n5's client is told that apple is chosen and its pear is not
  - learned: {by: all, value: apple}
must_happen:
  - fact: n5 had not learned apple when it began its own ballot
    lines:
      - {event: value_learned, node: n1, value: apple}
      - absent: {event: value_learned, node: n5}
      - {event: prepare_sent, node: n5, ballot: $late}
  - fact: a promise to n5 reported apple
    lines:
      - {event: promise_sent, to: n5, accepted.value: apple, accepted.ballot: $early}
  - fact: n5 wanted pear and pushed apple
    lines:
      - {event: accept_sent, node: n5, value: apple, wanted: pear, reported_by: "*"}
  - fact: nobody was ever asked to accept pear
    lines:
      - {event: run_started}
      - absent: {event: accept_sent, value: pear}
      - {event: run_finished}
notice: >-
  n5's majority shares a node with the one that accepted apple, and that node
  reports it. So a higher number is not more power: whoever comes later can
  only choose the same value again, at a higher number.
broken_by: [ignore-accepted, promise-omits-accepted]
