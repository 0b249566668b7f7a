// The texts of the lessons, by the ids in single_lessons.js. A caption is a headline
// (its first sentence) and at most two more sentences.

/** @import {StepWords} from "./intro_words.js" */

/** @type {Record<string, StepWords>} */
export const lessons = {
  "two-phases": {
    title: "Two phases",
    insight: "Phase 1 (Prepare, Promise) must complete before phase 2 (Accept, Accepted).",
    beats: [
      "A client asks n1 to propose apple. No other proposer is active, and no node has crashed.",
      "n1 learns that apple is chosen. It has received Accepted replies from a majority: n1, n4 and n5. That took four message delays: Prepare, Promise, Accept, Accepted.",
      "With a bug, n1 skips phase 1. In this new run with three nodes, n1 sends Accept(1.n1, apple) without a single Promise, so it cannot know whether another value is already chosen.",
      "n3 skips phase 1 too, and a second value is chosen. In phase 1, n1 or n2 would have reported apple to n3. Phase 1 finds out what lower ballots may have chosen, and stops them from choosing anything else.",
    ],
    question: {
      ask: "At which moment does apple become chosen?",
      answers: [
        "When a majority has promised n1's ballot",
        "When a majority has accepted it in that ballot",
        "When a majority's Accepted replies reach n1",
      ],
      why: [
        "A higher ballot could still choose another value.",
        "From then on, no other value can be chosen.",
        "That is when n1 learns it. It was chosen before.",
      ],
      then: "apple is chosen, and no node knows it yet. n1, n4 and n5 have accepted it, but n1 still waits for two of their replies, at most until its *phase timeout*. The ballot 1.n1 means round 1 of proposer n1.",
    },
    section: "§2.2, Choosing a value",
  },
  "one-value": {
    title: "Only one value",
    insight: "Even with competing proposers, an instance chooses at most one value.",
    beats: [
      "Two proposers have both completed phase 1. The acceptors promised ballot 1.n1, then the higher 1.n5 (the node breaks a tie). n1's delayed Accept(1.n1, apple) is about to arrive.",
      "pear is chosen, and n1 tells its client so. The client had requested apple. Two clients of an instance never get different values.",
      "With a bug, acceptors ignore their promises. pear was chosen in ballot 1.n5. Then n1, n2 and n3 accepted the delayed Accept(1.n1, apple), so apple is chosen too.",
      "n3 is in both majorities, and could have prevented this. A correct acceptor that promises 1.n5 first rejects apple. If it accepts apple first, its Promise reports apple to n5.",
    ],
    question: {
      ask: "What do the acceptors do with n1's Accept?",
      answers: [
        "Accept it, because n1 got its Promises first",
        "Accept both, and let the higher ballot win later",
        "Reject it, because they promised a higher ballot",
      ],
      why: [
        "An acceptor compares ballots, not arrival times.",
        "Then both values could be chosen.",
        "Each replies with a Nack that names ballot 1.n5.",
      ],
      then: "n1 abandons ballot 1.n1. Three of the five acceptors have rejected its Accept with a Nack, so that ballot can no longer reach a majority.",
    },
    section: "§2.2: P1a and phase 2 (b)",
  },
  binding: {
    title: "A chosen value cannot change",
    insight: "Once a value is chosen, no higher ballot proposes another value.",
    beats: [
      "n5 receives two different reports. n1's Promise says it accepted (1.n1, apple), and n2's says (1.n2, pear), a higher ballot. Nothing is chosen, and n5's client requested cherry.",
      "The same rule protects a chosen value. In this run apple is already chosen, and n5's client requested pear. The Promises report apple, so n5 sends Accept(1.n5, apple).",
      "With a bug, Promises omit the accepted proposal. apple is chosen, but no Promise reports it. n5 applies its rule correctly to wrong reports, and sends Accept(1.n5, pear).",
      "Now pear is chosen as well as apple. A proposer cannot see whether a value is chosen, so it relies on the reports. Without the bug, the highest ballot reported by any majority would carry apple.",
      "In correct Paxos again, three of five acceptors have apple. " +
        "n1 and n2 accepted it in ballot 1.n1, and n4 in 1.n4. In between, n3 accepted pear in 1.n3.",
      "pear is chosen, although a majority had apple. " +
        "No single ballot had a majority for apple, so it was never chosen. Acceptances count only within one ballot.",
    ],
    questions: {
      1: {
        ask: "Which value does n5 propose?",
        answers: [
          "apple, because it was accepted first",
          "pear, because it has the highest ballot",
          "cherry, because nothing is chosen",
        ],
        why: [
          "For all n5 knows, the higher ballot 1.n2 has already chosen pear.",
          "It is safe whatever n3 and n4 have accepted.",
          "n5 cannot know that. If n3 and n4 had accepted (1.n2, pear), it would be chosen.",
        ],
        then: "n5 must propose pear. It sends Accept(1.n5, pear), because 1.n2 is the highest ballot that a Promise reported.",
      },
      5: {
        ask: "Which value can this instance end up with?",
        answers: ["Only apple", "Any value that a client requests", "apple or pear"],
        why: [
          "Every majority reports apple, but not always with the highest ballot.",
          "Every majority reports a value, so no proposer may pick its own.",
          "It depends on which majority replies to the next proposer.",
        ],
        then:
          "n5 hears from n1, n3 and itself, and must propose pear. " +
          "The highest report is (1.n3, pear). With a Promise from n4, n5 would have had to propose apple.",
      },
    },
    section: "§2.2: P2c",
  },
  majorities: {
    title: "Majorities overlap",
    insight: "Any two majorities share an acceptor, so 2F+1 nodes tolerate F crashes.",
    beats: [
      "Two majorities overlap in n3. n1 and n2 cannot reach n4 and n5, but n3 reaches every node. n1, n2 and n3 have accepted apple, and now a client asks n5 to propose pear.",
      "Three of five acceptors are enough. In this run n4 and n5 crashed first, and the other three chose apple without them. To tolerate F crashes, a cluster needs 2F+1 nodes.",
      "With a bug, two of four acceptors count as a quorum. n1 sends Accept with Promises from n1 and n2 only. n3 and n4 could form a second quorum that shares no acceptor with the first.",
      "The two halves learn different values. n1 learned apple and n4 learns pear, although no majority has chosen either. No acceptor is in both quorums, so no Promise reported apple to n4.",
    ],
    question: {
      ask: "What does n5 do after its Prepare?",
      answers: ["It sends an Accept for pear", "It sends an Accept for apple", "It times out, because links are cut"],
      why: [
        "n5 needs n3's Promise, which reports apple.",
        "One shared acceptor is enough.",
        "n5 still reaches a majority.",
      ],
      then: "n3 reports apple, so n5 must propose apple. n3 is the only acceptor in both majorities, and its Promise carries the chosen value from one to the other.",
    },
    section: "§2.2, Choosing a value",
  },
  minority: {
    title: "A minority must wait",
    insight: "A minority cannot choose a value, so a partition never produces two results.",
    beats: [
      "A partition separates n4 and n5 from the other three. On the minority side, a client asks n5 to propose pear.",
      "The partition heals, and n5 learns apple. It tells its client that apple is chosen and pear is not. The minority accepted nothing, so it has nothing to undo.",
      "With a bug, a learner treats two of five as a quorum. n1 learns apple after Accepted from n1 and n2. apple is not chosen, because no majority has accepted it.",
      "n1 learned apple, but now pear is chosen. n5's Promises came from n3, n4 and n5, which had accepted nothing, so it was free to propose pear. A learner must wait for a majority in one ballot.",
    ],
    question: {
      ask: "How far does n5 get during the partition?",
      answers: ["Two Promises, then two Accepted replies", "Two Promises, and no further", "Not even one Promise"],
      why: [
        "Without a majority of Promises, n5 may not send Accept.",
        "Each retry uses a higher ballot and gets two Promises again.",
        "An acceptor replies without asking any other node.",
      ],
      then: "n5 times out with two Promises, and it needs three. Meanwhile the majority side has chosen apple, which n1 proposed.",
    },
    section: "§2.3, Learning a chosen value",
  },
  persistence: {
    title: "Write to disk, then reply",
    insight: "An acceptor must sync its state to disk before it replies, and keep it across a crash.",
    beats: [
      "n3 crashes before it can send its Promise. It has already synced the promised ballot 1.n5 to disk. After it restarts, n1's delayed Accept(1.n1, apple) will reach it.",
      "A chosen value survives a crash of every node. All five crashed after apple was chosen, and four have restarted. Their disks still hold apple, so n5 must propose apple instead of pear.",
      "With a bug, n2 replies before it writes. In this new run with three nodes, n2 sent Accepted(1.n1, apple) and then had a *power loss*, so only n1 has apple on disk. n1 will still count that reply towards its majority.",
      "n2 forgot apple and helped to choose pear. n1's client was told apple, and n3's client will be told pear. A reply cannot be taken back, so an acceptor must write and sync first.",
    ],
    question: {
      ask: "What does n3 do with that Accept?",
      answers: [
        "Reject it, because 1.n1 is too low",
        "Accept it, because n3 knows that it sent no Promise",
        "Accept it, because a restart clears its promise",
      ],
      why: [
        "An acceptor obeys the promise on its disk.",
        "After a crash, n3 cannot know whether the Promise was sent.",
        "A restart clears the memory, but not the disk.",
      ],
      then: "n3 restarts and replies with a Nack. It read the promised ballot 1.n5 from its disk, and 1.n1 is lower. While it was down, the others chose pear.",
    },
    section: "§2.5: stable storage",
  },
  numbers: {
    title: "Never reuse a ballot",
    insight: "Each ballot is used once and carries only one value.",
    beats: [
      "n1 crashed in phase 2 of ballot 1.n1. Only its own acceptor had accepted apple. n1 has restarted, and a client is about to ask it to propose pear.",
      "With a bug, n1 forgets its ballots when it restarts. In this new run with three nodes, n1 sends Prepare(1.n1) a second time, now for pear. Acceptors reject only lower ballots, so n2 and n3 will promise again.",
      "Ballot 1.n1 has chosen two values. n2 and n3 accepted the delayed Accept(1.n1, apple) from before the crash, and then Accept(1.n1, pear). They broke no rule, because keeping ballots unique is the proposer's job.",
    ],
    question: {
      ask: "n1, n2 and n3 will promise. What does n1 propose?",
      answers: ["1.n1 again, and pear", "2.n1 and pear", "2.n1 and apple"],
      why: [
        "A proposer stores each round on disk before it uses it, so it never repeats one.",
        "The ballot is right, but n1's own acceptor reports apple.",
        "The ballot is new, and the value comes from a Promise.",
      ],
      then: "n1 sends Accept(2.n1, apple). Its disk showed that round 1 was used, and the Promise of its own acceptor reported apple.",
    },
    section: "§2.5, The implementation",
  },
  schemes: {
    title: "Ballots must not run out",
    insight: "For liveness, every proposer must always be able to pick a higher ballot.",
    beats: [
      "Here each proposer owns a fixed range of ballots. n1 has 0 to 999, n2 has 1000 to 1999, and so on. The acceptors have promised 4000.n5, and n5 has just crashed.",
      "With the usual ballots, a higher one always exists. In this run n4's first ballot lost to 3.n5, so it retries with Prepare(4.n4). Ballots are ordered by round, then by node, and every proposer may use every round.",
      "With fixed ranges, a value is chosen only after n5 restarts. The ranges are safe, because no two proposers share a ballot. Liveness also needs an unbounded supply of ballots for every proposer.",
    ],
    question: {
      ask: "While n5 is down, which nodes can get a value chosen?",
      answers: [
        "Any of them, because a majority is up",
        "n4, because its range is the highest of the four",
        "None of them",
      ],
      why: [
        "That majority rejects every ballot below 4000.n5.",
        "n4's range ends at 3999.",
        "None owns a ballot above 4000.n5. Safety holds, but liveness is lost.",
      ],
      then: "All four proposers fail. Each gets Nacks that name ballot 4000.n5, and has no higher ballot to try.",
    },
    section: "§2.5: disjoint sets of numbers",
  },
  retries: {
    title: "Duelling proposers",
    insight: "Proposers can preempt each other forever, and a random back-off makes that unlikely.",
    beats: [
      "n1 and n5 keep preempting each other. Before one proposer's Accepts arrive, the acceptors promise the other's higher ballot. Back-off is off, so each retries at once.",
      "A random back-off ends the duel. n1 waited about two seconds and retried with ballot 12.n1, and apple is chosen while n5 is still waiting. Back-off makes progress likely, but cannot guarantee it.",
      "With a bug, a proposer never retries. Three of five nodes are down, so n1 timed out with two Promises and stopped. Even if they restart, n1 will not try again, and its client gets no answer.",
    ],
    question: {
      ask: "When will a value be chosen?",
      answers: [
        "When one proposer runs out of ballots",
        "Soon, because the acceptors come to prefer one proposer",
        "Possibly never",
      ],
      why: [
        "The usual ballots never run out.",
        "Acceptors compare ballots and have no preference.",
        "With this timing, the duel can go on forever.",
      ],
      then: "Ten ballots have been abandoned, and nothing is chosen. No safety rule is violated. Paxos guarantees safety, but not liveness.",
    },
    section: "§2.4, Progress",
  },
  degradation: {
    title: "How many crashes are too many",
    insight: "A lone proposer succeeds if a majority replies in time. Without a majority, nothing new is chosen.",
    beats: [
      "Two of five nodes have crashed. A client asks n1 to propose apple. n1 is the only proposer and stays up, and the network is reliable.",
      "With three nodes down, n1 times out. It has two Promises and needs three. It will retry, but no ballot can succeed until a node restarts.",
      "n3 restarts, and apple is chosen in ballot 3.n1. A majority is up again, so n1's retry succeeds. In a longer experiment, 20 of 20 proposals succeed with up to two nodes down, and none with three or four.",
    ],
    question: {
      ask: "From zero to four crashes, what share of n1's proposals succeeds?",
      answers: [
        "It falls a little with each crash",
        "It stays at 100% while a majority is up, then drops to 0",
        "It drops to 0 with the first crash",
      ],
      why: [
        "A proposal needs any majority, and the other nodes do not matter.",
        "Five nodes tolerate two crashes, but not three.",
        "A proposer waits for three replies, not for all five.",
      ],
      then: "apple is chosen with two nodes down. n1, n2 and n3 are a majority, so n1 did not wait for the others.",
    },
    section: "§2.4, Progress",
  },
  flexible: {
    title: "Flexible quorums",
    insight: "Paxos needs overlap, not majorities: each phase 1 quorum must meet each phase 2 quorum.",
    beats: [
      "Here, phase 1 needs four acceptors, and phase 2 needs two. n1 has completed phase 1 and accepted apple, and its other Accepts are delayed. Now n3, n4 and n5 crash.",
      "With two nodes down, no new ballot can succeed. n3 is back, and n2 proposes tea in another instance, but it gets three Promises and needs four. That is the price of the small phase 2 quorum.",
      "Now phase 1 needs only three, and it can miss a chosen value. n1 and n2 accepted apple, so it is chosen. n5's Promises came from n3, n4 and n5, which reported nothing, so it sends Accept for pear.",
      "Two values are chosen, although every node followed the rules. Among N acceptors, sizes P and A guarantee a shared acceptor only if P + A > N. With five, 4 and 2 are safe, but 3 and 2 are not.",
    ],
    question: {
      ask: "The Accept reaches n2, and n2's reply reaches n1. What does n1 learn?",
      answers: ["Nothing, until a third node accepts", "That apple is chosen", "Nothing, until four nodes are up"],
      why: [
        "Phase 2 needs only two acceptors here.",
        "n1 and n2 are a phase 2 quorum.",
        "Only phase 1 needs four, and n1 is past it.",
      ],
      then: "n1 learns that apple is chosen, with three nodes down. This is safe, because any four of the five acceptors include n1 or n2. So no higher ballot can complete phase 1 without a Promise that reports apple.",
    },
    source: "Howard, Malkhi and Spiegelman, “Flexible Paxos”",
  },
};
