// The captions of the original tour, by the step IDs of tour.js.

/**
 * @typedef {object} Asked
 * @property {string} ask
 * @property {string[]} answers
 * @property {string[]} why for each answer, why it is right or wrong
 * @property {string} then the caption after the answer
 */

/**
 * @typedef {object} StepWords
 * @property {string} title
 * @property {string} [insight]
 * @property {string[]} beats a caption for each; its first sentence is the headline, and asterisks mark a term that it introduces
 * @property {Asked} [question] for the step's beat that has a question
 * @property {Record<number, Asked>} [questions] for a step with several questions: each one, by its beat's number from 1
 * @property {string} [section] of "Paxos Made Simple"
 */

/** @type {Record<string, StepWords>} */
export const tour = {
  alone: {
    title: "One proposer, two phases",
    beats: [
      "Five nodes must agree on one value. This is *consensus*, and one such decision is an *instance*. A client asks n2 for lemon, which makes n2 a *proposer*.",
      "n2 has a *Promise* from a *majority*, three of five. In phase 1 it sent *Prepare* with its *ballot*, 1.n2 (the paper's proposal number), to every *acceptor*, the role that votes. Each promises to reject lower ballots, and reports its vote with the highest ballot.",
      "lemon is chosen, and nobody knows it yet. With a *quorum* of Promises, which is any majority, n2 began phase 2 and sent *Accept* with lemon. Three acceptors have stored it with that ballot, and each then replies *Accepted*.",
      "Every node has learned that lemon is chosen. As a *learner*, n2 counted three Accepted replies, and then told the others. A value is chosen first and learned later.",
    ],
  },
  duel: {
    title: "Duelling proposers",
    beats: [
      "In a second instance, n1 sends Accept(1.n1, apple). lemon stays chosen in the first, because instances are independent. n1 has a majority of Promises, but its Accepts will be delayed.",
      "n5 overtakes n1, and sends Accept(1.n5, pear). Ballots are compared by round and then by node, so 1.n5 is higher and a majority promised it. No Promise reported a value, so n5 may propose its own.",
      "n1's Accepts arrive too late and are rejected. Each *Nack* names the higher ballot, 1.n5, so n1 will try 2.n1. Such a duel can delay the decision forever, but never make it wrong.",
      "apple is chosen, and nobody knows it yet. This time n1's Accepts reached n1, n2 and n3 before a higher Prepare did. Their Accepted replies will be delayed.",
    ],
  },
  "must-push": {
    title: "A Promise reports a value",
    beats: ["n5 has the highest ballot, and still wants pear. n3, n4 and n5 have promised 3.n5, and n3 reported that it accepted apple. n1 and n2 have not replied."],
    question: {
      ask: "Which value may n5 send in its Accept?",
      answers: ["pear, because its ballot is the highest", "apple, because n3 reported it", "Either, because only one of three reported apple"],
      why: [
        "A higher ballot does not let n5 pick the value. It must use what the Promises report.",
        "This is the central rule of Paxos.",
        "One report is enough. Proposing apple is necessary if apple is chosen, and harmless if it is not.",
      ],
      then: "n5 must propose apple, because a Promise of its quorum reported it. Of several values, it would take the one with the highest ballot. Any two majorities share an acceptor, here n3, so a chosen value is always reported.",
    },
  },
  wall: {
    title: "A split network and a crash",
    beats: [
      "A *partition* leaves at most one side with a majority. n1 and n2 are on one side, and n3, n4 and n5 on the other. No message gets across.",
      "n3 crashes: its memory is lost, but its disk is not. On this side, only n3 has accepted apple.",
      "Two of five are not a majority, so n5 waits. Only ballot 3.n5 counts for n5, and only n4 and n5 have accepted apple in it. n5 cannot tell whether the others have crashed or are slow.",
      "n3 restarts and recovers its state from disk. It has promised 3.n5, and accepted apple in ballot 2.n1. It wrote each to disk before replying, so its replies still hold.",
      "n3 accepts too, and n5 learns that apple is chosen. Despite the partition and the crash, it can tell its client that apple is chosen and pear is not.",
    ],
  },
  late: {
    title: "A late proposer",
    beats: ["n4 has not learned that apple is chosen, and sends Prepare(4.n4). The partition has healed. A new client wants cherry, and 4.n4 is the highest ballot so far."],
    question: {
      ask: "What will n4's client be told?",
      answers: ["cherry is chosen, because 4.n4 is the highest ballot", "Nothing, because the acceptors now reject every Prepare", "apple is chosen, and cherry is not"],
      why: [
        "n4 gets its Promises, and every one of them reports apple.",
        "Acceptors reply as usual, even if they have learned the value. Both phases succeed.",
        "A late client gets the same value as the first one.",
      ],
      then: "The Promises reported apple, so n4 had to propose it. apple was chosen again, in ballot 4.n4. A higher ballot can repeat a decision, but never change it.",
    },
  },
  break: {
    title: "Break one rule",
    beats: [
      "Now let the proposer ignore the reports. This is step 3 again, where n3's Promise reported apple. This time, n5 sends Accept(3.n5, pear).",
      "Two values are chosen. n1, n2 and n3 chose apple in ballot 2.n1, and n3, n4 and n5 chose pear in ballot 3.n5. Every acceptor followed the rules: the bug is n5's Accept.",
    ],
  },
};
