// The texts of the lessons on Multi-Paxos, by the IDs in multi_lessons.js. A caption is a headline (its
// first sentence) and at most two more sentences.

/** @import {StepWords} from "./intro_words.js" */

const SECTION = "§3, Implementing a state machine";

/** What a client is doing in the lesson on locks. */
export const activities = {
  idle: "Idle",
  adds: "Wants to add 10",
  paused: "Read 100, paused",
  wrote150: "Wrote 150",
  writes110: "Writing 110",
  wrote110: "Wrote 110",
  refused: "Its write failed",
};

/** @type {Record<string, StepWords>} */
export const multiLessons = {
  log: {
    title: "From one decision to a log",
    insight: "Each slot of a log is one Paxos instance, and a leader runs phase 1 once for all of them.",
    beats: [
      "One Paxos instance chooses only one value. A key-value store must agree on a sequence of commands, so Multi-Paxos keeps a *replicated log* with one instance for each *slot*. A client asks n1 to write x=1.",
      "n1 completes phase 1 and becomes the *leader*. Its Prepare(1.n1) covers slot 1 and all later slots, and n1 and n2 have promised it. The grid shows every slot at every node.",
      "x=1 is chosen in slot 1. n1 counted a majority of Accepted replies, and informed the others with a *Commit*. Every node has *applied* the slot: it has run the command on its own copy of the store.",
      "A client asks n1 to write y=2. This command needs slot 2, which is a new instance.",
      "The next write, x=3, arrives at n3. n3 has promised 1.n1, so it assumes that n1 is the leader.",
      "Three slots needed only one phase 1. Every node applied the slots in order, so every store holds x=3 and y=2. After the first write, the leader needed one round trip for each slot instead of two.",
      "With a bug, a promise holds only for its first slot. In this new run, n3 promised 2.n2 from slot 1 on, and n2's command was chosen in slot 2. Now the old leader's Accept, with a different command for slot 2, is on its way to n3.",
      "n3 accepts it, so two values are chosen in slot 2. A correct n3 would reply with a Nack. Running phase 1 once is safe only because one promise stops lower ballots in all later slots.",
    ],
    questions: {
      4: {
        ask: "What is the first message that n1 needs to send?",
        answers: ["Prepare, with a higher ballot", "Prepare, with ballot 1.n1 again", "Accept, without a new Prepare"],
        why: [
          "No acceptor has promised a higher ballot, so 1.n1 is still valid.",
          "The Promises that n1 already has cover slot 2.",
          "Phase 1 is already complete for every slot.",
        ],
        then: "n1 sends Accept(1.n1, y=2) at once. A Prepare contains no value, so one Prepare can serve all slots. No Promise reported a value in slot 2, so n1 may propose its client's.",
      },
      5: {
        ask: "How can n3 safely get x=3 chosen without interrupting n1?",
        answers: ["It runs phase 1 itself", "It forwards the write to n1", "It sends Accept with ballot 1.n1"],
        why: [
          "Its higher ballot would make the acceptors reject n1's Accepts.",
          "n1 can propose it without a new phase 1.",
          "That ballot is n1's. Two proposers could give it two values.",
        ],
        then: "n3 forwards x=3, and n1 proposes it in slot 3. The ballot is still 1.n1. n3 will reply to its client when it has applied the slot.",
      },
    },
    section: SECTION,
  },
  gaps: {
    title: "A new leader completes the log",
    insight: "A new leader proposes each slot's highest-ballot report again, and a no-op in each gap.",
    beats: [
      "The leader n1 proposes color=red in slot 2. Its Accepts to n2 and n3 are lost, so only n1 accepts it. A leader may start the next slot without waiting for this one.",
      "size=large is chosen in slot 3, and n1 knows it. n2 and n3 have accepted nothing in slot 2, so nothing is chosen there yet.",
      "A client reads from n2, which starts an *election*. It cannot reach the leader, and has checked that n3 cannot either. n2 has applied only slot 1, so its Prepare(2.n2) covers all slots from 2 on.",
      "n2 and n3 have promised, so n2 is the new leader. Both Promises report size=large in slot 3, and nothing in slot 2.",
      "n2 proposes size=large again in slot 3. A slot's highest-ballot report may already be chosen, as this one is, so n2 must keep it. This is the rule of single-decree Paxos, used in each slot.",
      "The gap is closed, and n2 applies slots 2 and 3. size=large takes effect, although its client got no reply. The read that started the election comes next, in slot 4.",
      "n1 restarts with color=red in slot 2 on its disk. While it was down, the other nodes applied slots 2 to 5.",
      "All three nodes have applied the same five slots. The reads in slots 4 and 5 found size=large, but no color. Both writers saw the same failure, so a client that gets no reply cannot know whether its write took effect.",
    ],
    questions: {
      2: {
        ask: "May n1 apply slot 3 and reply to its client?",
        answers: ["Yes, because slot 3 is chosen", "No, it must wait for slot 2", "Yes, after it applies color=red"],
        why: [
          "Slot 2 comes first, and could change the result of slot 3.",
          "Stores stay equal only if all nodes apply slots in order.",
          "Only n1 has accepted color=red, so it is not chosen.",
        ],
        then: "n1 waits for slot 2, and then crashes. Neither client gets a result. color=red exists only on n1's disk.",
      },
      4: {
        ask: "What does n2 propose in slot 2?",
        answers: ["color=red", "size=large, moved down from slot 3", "A value that changes nothing"],
        why: [
          "Only n1 has that value, and n1 is down.",
          "It may be chosen in slot 3, so it must stay there.",
          "Any value is safe in slot 2, and later slots wait for one.",
        ],
        then: "Slot 2 is a *gap*, so n2 proposes a *no-op* there. No Promise of its quorum reported that slot, so no lower ballot can choose a value in it. Slot 3 cannot be applied until slot 2 is filled.",
      },
      7: {
        ask: "What becomes of color=red, if its client does not retry?",
        answers: ["It is never applied", "Only n1 applies it", "Paxos requires n1 to propose it in a later slot"],
        why: [
          "A node applies only the chosen value.",
          "n1 accepted it, but a majority never did.",
          "Paxos preserves chosen values, and may drop any other.",
        ],
        then: "n1 fetches the chosen values, and applies the no-op. Its own proposal, color=red, is never applied by any node.",
      },
    },
    section: SECTION,
  },
  reads: {
    title: "A leader must not read alone",
    insight: "A leader may have been replaced without knowing it, so its store may be stale.",
    beats: [
      "With a bug, the leader answers reads from its own store. That seems safe, because every write goes through the leader, n1. A client has written fruit=apple; each bar shows one operation, from its call to its reply.",
      "A partition cuts n1 off, and n2 becomes the leader. A client asked n2 to write fruit=pear, so n2 ran phase 1 with n3. n1 has not heard of ballot 2.n2, and still believes that it leads.",
      "The write of pear has finished. After that, a client asks n1 for the value of fruit.",
      "These results are not *linearizable*. The read began after the write of pear had ended, so it must return pear. Each slot still has only one chosen value, but the read bypassed the log.",
      "Now the same read reaches a correct n1. It treats a read as a command that needs a slot. As before, n1 believes that it leads, and its store holds apple.",
      "The partition heals, and n1 finds out that it was replaced. It learns that fruit=pear is chosen in slot 2, and gives up ballot 1.n1. The read is still waiting.",
      "The read gets slot 3, and returns pear. n1 forwarded it, n2 proposed it, and n1 replied after applying the slot. The log puts a read after every finished write, at the cost of a round trip to a majority.",
    ],
    questions: {
      3: {
        ask: "What does this n1 reply?",
        answers: ["pear", "apple", "Nothing, because it is cut off"],
        why: [
          "No message about pear has reached n1.",
          "That is the value in its own store.",
          "The client can reach n1, and n1 asks no other node.",
        ],
        then: "n1 replies apple, which is out of date. It sent no message to another node, so it could not find out that it was replaced.",
      },
      5: {
        ask: "What happens to the read during the partition?",
        answers: ["It returns apple", "It returns pear", "It waits"],
        why: [
          "n1 replies only when the read is chosen and applied.",
          "n1 cannot reach a node that has pear.",
          "n1 alone is not a majority.",
        ],
        then: "n1 proposes the read in slot 2, but only n1 accepts it. The read is not chosen, so its client gets no reply instead of a wrong one.",
      },
    },
    section: SECTION,
  },
  lock: {
    title: "A lock is not enough",
    insight: "A paused client can lose its lock, so the store must check every write, as with a fencing token.",
    beats: [
      "Client A takes a *lock* before it changes a balance. The lock is a key named account, which a *transaction* creates only if it is missing. The key has a *lease* of 5 seconds, so that a crashed holder cannot keep it for ever.",
      "A reads a balance of 100, and then pauses. A long garbage collection could cause that. While A is paused, it cannot renew its lease.",
      "The lease expires, and the lock is free. The expiry is a command in slot 5, so every node deletes the key at the same point of the log. A is still paused, and does not notice.",
      "B takes the lock, reads 100 and writes 150. The store has only one holder, B. But two clients are now inside the lock, because A still believes that it holds it.",
      "A wakes up and writes 110. It adds 10 to the 100 that it read before the pause.",
      "Now the same again, with a *fencing token*. The balance is 100 again, and A has taken the lock, read and paused. Its token is 10, the *revision* at which the lock's key was created.",
      "A's lease expires, and B gets the token 12. B writes 150 in a transaction, which first compares its token with that of the lock. They are equal, so the write succeeds.",
      "A wakes up and writes 110 with the token 10. As before, it believes that it holds the lock.",
      "Paxos was safe both times, and only A was wrong about the lock. It would not help if A checked the lock first, because A could pause after the check. The store must compare the token in the same step as every write.",
    ],
    questions: {
      5: {
        ask: "What does A's write do?",
        answers: [
          "It fails, because B holds the lock",
          "It waits until B releases the lock",
          "It sets the balance to 110",
        ],
        why: [
          "The store does not know that the lock protects the balance.",
          "A lock stops only the clients that ask for it.",
          "It is an ordinary put, and nothing checks the lock.",
        ],
        then: "The balance is 110, and B's update is lost. After adding 50 and 10, it should be 160. Paxos did nothing wrong: both writes were chosen, and are applied in order.",
      },
      8: {
        ask: "What does A's write do now?",
        answers: ["It is not chosen in any slot", "It is chosen, but changes nothing", "It sets the balance to 110"],
        why: [
          "Acceptors compare ballots, and know nothing of tokens.",
          "The store compares the token when it applies the slot.",
          "The write happens only if the lock's token is still 10.",
        ],
        then: "The comparison fails, and the balance stays 150. The write is chosen in slot 22, but the lock's token is now 12. A learns that it must take the lock and read again.",
      },
    },
  },
  voters: {
    title: "Changing the voters",
    insight: "The old voters choose the change in the log, so every slot has exactly one set of voters.",
    beats: [
      "Only three of these five nodes vote. Any two of the *voters* n1, n2 and n3 are a majority; the *spares* n4 and n5 apply the log too, but do not count. An *epoch* is a range of slots with one set of voters; slot 1 set these voters, and e1:1 is the first slot of their epoch, epoch 1.",
      "An operator asks n1 to let all five nodes vote. The change is a command, so it needs a slot, like a write.",
      "The change ends epoch 1. It is in slot e1:2, the second and last slot of that epoch. All nodes apply the same log, so they agree that five nodes vote from slot e2:1 on.",
      "In the new epoch, a majority is three of five. n1 ran phase 1 again, and needed three Accepted replies for fruit=pear. The column 1–e1:2 stands for the slots of the old epochs, which each node keeps only as a *snapshot*, a copy of its store.",
      "n1 and n2 crash, and a write still succeeds. n3, n4 and n5 are a majority of five, and have chosen fruit=plum. Before the change, these two crashes would have stopped all writes.",
      "With a bug, the change bypasses the log. In this new run, the log still names three voters, but an operator has edited the lists at n3, n4 and n5 to name five. n1 and n2 have the old list, and messages between the two groups are delayed.",
      "Alice gets a lock from n1. n1 and n2 have accepted lock=alice, and they are two of the three voters on their list. Next, Bob asks n3 for the same lock.",
      "The two majorities share no node. So no Promise reported Alice's command to n3. A change through the log prevents this: it gives each slot one set of voters, and any two majorities of one set overlap.",
    ],
    questions: {
      2: {
        ask: "Which nodes can choose it?",
        answers: ["Any three of the five nodes", "Any two of n1, n2 and n3", "n4 and n5, because they are joining"],
        why: [
          "n3, n4 and n5 include only one of this slot's voters.",
          "The old voters decide this slot, like the one before it.",
          "They are still spares in this slot.",
        ],
        then: "A majority of the old voters has chosen the change. n1 has Accepted replies from n1 and n3, two of the three. n4 and n5 have no vote in the slot that adds them.",
      },
      7: {
        ask: "What happens to Bob's request?",
        answers: ["It fails, because Alice has the lock", "It waits for n1 or n2", "Bob gets the lock too"],
        why: [
          "n3, n4 and n5 have not heard of Alice's request.",
          "By its own list, n3 needs neither of them.",
          "n3, n4 and n5 are three of the five voters on their list.",
        ],
        then: "Bob gets the same lock. n3 ran both phases with n4 and n5, and applied lock=bob in the slot in which n1 applied lock=alice. n1 has crashed, but Alice has not released the lock.",
      },
    },
    section: SECTION,
  },
};
