// The captions of the tour, by the step IDs of intro.js. A caption is a headline and
// at most two sentences. Asterisks mark a term where it is introduced.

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
 * @property {string} [source] another paper, cited instead of a section
 */

/** @type {Record<string, StepWords>} */
export const intro = {
  problem: {
    title: "The problem",
    beats: [
      "Five nodes must agree on one value. This problem is called *consensus*, and Paxos is an algorithm for it that copes with crashes and with lost or delayed messages. Here, a client asks n1 to propose the value apple.",
      "Another client asks n5 to propose pear. Either value may win, but once a value is *chosen*, it must never change. One such decision is called an *instance*.",
    ],
  },
  "one-acceptor": {
    title: "One node decides",
    beats: [
      "First idea: let n3 decide alone. n1 is a *proposer*: it sends its value in an *Accept* message (ignore the number 1.n1 for now). n3 is the *acceptor*, the role that votes.",
      "n3 accepts apple and replies *Accepted*. If n3 always keeps the first value that it receives, there can be only one result.",
    ],
    question: {
      ask: "What if n3 crashes, and its reply never arrives?",
      answers: ["n1 can assume that apple won", "n5 can let n4 decide instead", "Both must wait until n3 is back"],
      why: [
        "n1 cannot tell whether apple or pear reached n3 first.",
        "n4 would accept pear, although n3 has accepted apple.",
        "Only n3 knows the result, and it may never come back.",
      ],
      then: "With a single acceptor, one crash stops everything. No other node knows what n3 accepted, so no other node can safely take over.",
    },
  },
  majority: {
    title: "Three of five decide",
    beats: [
      "Second idea: all five vote, and a *majority* decides. n3 is back, and n1, n2 and n3 voted for the same Accept, so apple is chosen. Any three acceptors would do, so this works even if two crash.",
      "n1 has *learned* that apple is chosen. n1 is also a *learner*: it counts Accepted replies, and now has three, including its own. A group that is large enough to decide is a *quorum*: here, any majority.",
      "Any two majorities share an acceptor. To get pear chosen, n5 needs three acceptors too. Whichever three it reaches, at least one has accepted apple: here, n3.",
    ],
  },
  ballots: {
    title: "Competing values",
    beats: [
      "Acceptors must be able to vote again. Here apple won 3 to 2, but if votes could never change, three competing values might all stay short of a majority. So each attempt has a unique number, its *ballot* (also called a proposal number), and a higher ballot replaces a lower one.",
      "n5's ballot, 1.n5, is higher than 1.n1. A ballot is a counter (the round) and the proposer's name, compared in that order. n4 and n5 have already accepted pear.",
    ],
    question: {
      ask: "What happens when n5's Accept reaches n3?",
      answers: [
        "n3 rejects pear, because apple is chosen",
        "n3 accepts pear, and pear is chosen too",
        "n3 accepts pear, which cancels apple",
      ],
      why: [
        "n3 knows only its own vote. It has not learned that apple is chosen.",
        "The higher ballot replaces n3's vote, and pear has a majority.",
        "A decision cannot be cancelled: n1 has already told its client.",
      ],
      then: "Two values are chosen, so ballots are not enough. n5's Accept was unjustified, because n5 never checked for earlier votes. A proposer must first ask a majority what they have accepted.",
    },
  },
  phases: {
    title: "Two phases",
    beats: [
      "Start again, this time with Paxos. In phase 1, n1 sends *Prepare* with its ballot, 1.n1, and no value yet. Its messages to n4 and n5 will be delayed.",
      "n2, n3 and n1 itself reply with a *Promise*. An acceptor promises to reject lower ballots from now on. Of its earlier votes, it reports the one with the highest ballot: here, none.",
      "With a quorum of Promises, n1 starts phase 2. No Promise reported a value, so n1 is free to propose its client's value. It sends this *proposal*, a ballot with a value, as Accept(1.n1, apple).",
      "apple is chosen, and nobody knows it yet. n1, n2 and n3 have accepted it in the same ballot. n1 will learn that when it has all three Accepted replies.",
    ],
  },
  "late-proposer": {
    title: "A late proposer",
    beats: [
      "n5 has not heard of apple, and its client wants pear. This time n5 must run phase 1 first, so it sends Prepare(1.n5). Its messages to n1 and n2 will be delayed.",
      "n3, n4 and n5 have promised ballot 1.n5. n3 reports that it accepted apple in ballot 1.n1. The other two report nothing.",
      "n5 tells its client that apple is chosen. n3, n4 and n5 have now accepted apple in ballot 1.n5. A higher ballot can repeat a decision, but never change it.",
    ],
    question: {
      ask: "Which value may n5 send in its Accept?",
      answers: [
        "pear, because 1.n5 is the highest ballot",
        "apple, because n3 reported it",
        "Either, because only one of three reported apple",
      ],
      why: [
        "That is how two values were chosen in step 4.",
        "This is necessary if apple is chosen, and harmless if it is not.",
        "One report is enough: n1 and n2 may have accepted apple too.",
      ],
      then: "n5 wanted pear, but it must propose apple. Any two majorities share an acceptor, so a chosen value is always reported to a higher ballot's proposer.",
    },
  },
  "two-reports": {
    title: "Two different reports",
    beats: [
      "In a new instance, two proposers got only halfway. n1 got two votes for lemon in ballot 1.n1, and n3 got one for cherry in ballot 1.n3. Neither ballot has a majority of votes, so nothing is chosen.",
      "n5's client wants kiwi, but the Promises report two other values. n1 and n5 report lemon from ballot 1.n1. n3 reports cherry from ballot 1.n3.",
    ],
    question: {
      ask: "Which value must n5 propose?",
      answers: [
        "lemon, which is reported most often",
        "cherry, which has the highest ballot",
        "kiwi, because nothing is chosen",
      ],
      why: [
        "If lemon were chosen, n3 would have found it in phase 1 and proposed it.",
        "It is the only value that may already be chosen.",
        "We can see that nothing is chosen, but n5 cannot.",
      ],
      then: "n5 proposes the value with the highest reported ballot. That is cherry. n5 has not heard from n2 and n4, so it cannot rule out that they accepted cherry too.",
    },
  },
  disk: {
    title: "A crash and the disk",
    beats: [
      "n1, n2 and n3 have accepted plum in instance 3. Other nodes rely on a Promise or an Accepted, so an acceptor sends one only after a *sync*, which forces its state onto the disk.",
      "n3 crashes, and only its disk survives. A later proposer might reach only n3, n4 and n5. Of those three, only n3 has accepted plum.",
    ],
    question: {
      ask: "What is the worst result if n3 also lost its disk, and voted again?",
      answers: ["None, because n1 and n2 have plum", "A delay, until n1 or n2 replies", "A second value is chosen"],
      why: [
        "A quorum need not include n1 or n2.",
        "A proposer with three Promises does not wait for more.",
        "n3, n4 and n5 would report nothing, so any value could win.",
      ],
      then: "n3 restarts and reads its state from disk. It must report plum with its ballot, 1.n1. It also needs its promise, or it could accept a ballot that it promised to reject.",
    },
  },
  partition: {
    title: "The network splits",
    beats: [
      "A *partition* cuts n1 and n2 off from the rest. No message gets across. In instance 4, n1 wants to propose fig, and has two Promises.",
      "The partition heals, and n1 learns that mango is chosen. n4 sends it the result in a *Learn* message, so n1 does not need to vote. n1's client had to wait, but gets the same answer as n4's.",
    ],
    question: {
      ask: "A client asks n4 to propose mango. Which side can choose a value?",
      answers: ["Only n3, n4 and n5", "Both sides, each its own value", "Neither side, until the partition heals"],
      why: [
        "Three of five are a quorum.",
        "A quorum is a majority of all five nodes, not of those that reply.",
        "Paxos never needs a reply from every node.",
      ],
      then: "Only the side with a majority can choose. n3, n4 and n5 choose mango, while n1 waits for a third Promise. There can never be two such sides.",
    },
  },
  duelling: {
    title: "Duelling proposers",
    beats: [
      "n1 and n5 compete in instance 5. n1 finished phase 1, but its Accepts for lime are delayed. They are now stale, because a majority has promised n5's higher ballot, 1.n5.",
      "The acceptors reject n1's Accepts. They have promised 1.n5, and say so in a *Nack*. n1 will start again with a higher ballot.",
      "n1 retried with ballot 2.n1, and then n5 retried with 3.n5. Each new ballot blocked the one before it, so no acceptor has accepted anything.",
      "n5 finishes while n1 waits, and peach is chosen. Paxos always guarantees *safety*: at most one value is chosen. *Liveness* (a value is eventually chosen) needs a connected majority and one uninterrupted proposer.",
      "To stage this duel, we *held* the delayed messages back. This picture is from before peach was chosen: n5's Accepts wait on their dashed arrows. In the sandbox, where you will control the nodes, a *Release* button will deliver held messages.",
    ],
    question: {
      ask: "What can go wrong if this continues?",
      answers: [
        "Both values could be chosen",
        "No value might ever be chosen",
        "Nothing, because n5 always wins a tie",
      ],
      why: [
        "Once a value is chosen, every higher ballot must propose it.",
        "Each Prepare can arrive just before the other proposer's Accept.",
        "n1 can always move on to a higher round.",
      ],
      then: "A duel can delay the decision forever. One remedy is *back-off*: n1 is rejected again, and now waits for a random time before it retries.",
    },
  },
  "break-a-rule": {
    title: "Break one rule",
    beats: [
      "Now let the proposer ignore the reports. This is step 6 again, where n3's Promise reported apple. This time n5 sends Accept(1.n5, pear), although its rule requires the reported value, apple.",
      "Two values are chosen. n1, n2 and n3 chose apple in ballot 1.n1, and n3, n4 and n5 chose pear in ballot 1.n5. Every acceptor followed the rules: the bug is n5's Accept.",
    ],
  },
};
