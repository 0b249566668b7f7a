// The English of the tour. The names of its steps are those of tour.js.

/**
 * @typedef {object} Asked
 * @property {string} ask
 * @property {string[]} answers
 * @property {string[]} why for each answer, what to say to it
 * @property {string} then what is seen now
 */

/**
 * @typedef {object} StepWords
 * @property {string} title
 * @property {string} [insight]
 * @property {string[]} beats a caption for each; its first sentence is the headline
 * @property {Asked} [question] the first beat with a question asks it
 * @property {string} [section] of "Paxos Made Simple"
 * @property {string} [challenge] what to try in the sandbox
 */

/** @type {Record<string, StepWords>} */
export const tour = {
  alone: {
    title: "One proposer, two phases",
    beats: [
      "Five nodes must agree on one value, though any of them may fail. Paxos is how they do it. What is once chosen must never change, though messages are lost or late. A client asks n2 to propose lemon.",
      "n2 has heard three of five promise: a majority, and enough. In phase 1 it asked all, itself too, to promise its number 1.n2: round 1, by n2. A promise says: I will refuse lower numbers, and this is what I have accepted so far. The dots count the answers that n2 has heard; the others' are still to come.",
      "Three disks have lemon: it is chosen, and nobody knows it yet. In phase 2 n2 asked them to accept lemon at 1.n2. A node writes to its own disk before it answers: ◇ is a promise in memory, ◆ a written one, a filled lower half a written value. Chosen means accepted by a majority at one number.",
      "Now everyone knows that lemon is chosen. n2 heard of three acceptances, was the first to know, and told the others. A tinted upper half means: this node knows. Chosen comes first, learned comes later.",
    ],
  },
  duel: {
    title: "A duel",
    beats: [
      "A second decision: n1 wants apple, and asks everyone to accept it. Lemon stays chosen for the first; each decision has its own promises. n1 has a majority for 1.n1. But its requests wait in the network: none has arrived.",
      "n5 has outbid n1, and asks everyone to accept pear. Its number, 1.n5, is above 1.n1: in the same round the higher name wins. So the same nodes promised again. None of them had accepted a value, so n5 is free to ask for its own.",
      "n1's requests come too late, and are refused. Each refusal names the higher number that was promised since, 1.n5. Next n1 will try 2.n1. Such a duel can put the choice off for ever, but never make it wrong.",
      "This time n1 is in time: apple is chosen, and nobody has noticed. Its requests reached n1, n2 and n3 before n5 could outbid it. The answers are still under way. And a request at a higher number could still overwrite those disks.",
    ],
  },
  "must-push": {
    title: "A question for n5",
    beats: ["n5 is back with the highest number of all, and still wants pear. Three nodes have promised 3.n5: n4, n5 itself, and n3, which said that it has accepted apple. n1 and n2 do not answer."],
    question: {
      ask: "Which value does n5 ask everybody to accept?",
      answers: ["pear: its number is the highest", "apple: n3 reported it", "neither: it must first find out whether apple was chosen"],
      why: [
        "A higher number is no right to a value of one's own. It only means that n5 must listen first, and n3 told it of apple.",
        "This rule is the heart of Paxos.",
        "It cannot find out, for n1 and n2 do not answer. It need not, either. Asking for apple is right if apple was chosen, and harmless if it was not.",
      ],
      then: "Whoever is told of a value must ask for that one. Of several it takes the one that was accepted at the highest number. n5 cannot know that apple was chosen. But any majority shares a node with the one that chose it. Here that node is n3.",
    },
  },
  wall: {
    title: "A wall, a crash, and a disk",
    beats: [
      "A wall goes up, and only one side still has a majority. n1 and n2 stand on one side, n3, n4 and n5 on the other. Nothing gets through.",
      "n3 is killed: its memory is lost, its disk is not. On this side, n3's disk is the only one with apple.",
      "Two of five are no majority, so n5 waits. Only what is accepted at its own number counts for it: n4 and n5 itself have accepted apple at 3.n5, the others only at 2.n1. It concludes nothing from silence: nobody can tell dead from slow.",
      "n3 is back, and knows what its disk knows. It has promised 3.n5, and accepted apple at 2.n1. Each was written before it was said, so a restart takes back nothing that others rely on.",
      "A third disk has apple at 3.n5, and n5 learns that apple is chosen. Behind a wall and after a crash, it tells its client: apple, not your pear.",
    ],
  },
  late: {
    title: "A latecomer",
    beats: ["n4 has not heard that apple is chosen, and asks for promises at 4.n4. The wall is gone. A new client wants cherry, and 4.n4 is above every number so far."],
    question: {
      ask: "What will n4's client be told?",
      answers: ["cherry is chosen: nobody has a higher number", "it failed: a value is chosen already", "apple is chosen, and its cherry is not"],
      why: [
        "n4 gets its promises, and every one of them reports apple.",
        "Those who know still answer with a plain promise. n4 goes through both phases like everybody else, and they work.",
        "The late client is answered as well as the first one.",
      ],
      then: "n4 was told of apple, and had to ask for apple. So apple was chosen once more, at 4.n4. A higher number is not more power: whoever comes later can only choose the same value again.",
    },
  },
  break: {
    title: "Now break it",
    beats: [
      "One rule is taken away: a proposer need not heed what promises tell it. We are back at step 3, where n3 told n5 of apple. Look at what n5 asks for.",
      "Two values are chosen, and two clients will be told different things. Apple was on n1, n2 and n3; now pear is on n3, n4 and n5. Every promise was kept. The rule that was taken away was all that had prevented this.",
    ],
    challenge: "Take the run into the sandbox: put faults where you like, or go back to the unbroken protocol and try to get two values chosen.",
  },
};
