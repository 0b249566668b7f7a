// The texts of the challenges.

/** @type {Record<string, {goal: string, solved?: string}>} */
export const challenges = {
  intro: {
    goal: "Open this run in the sandbox and add your own faults. Then switch to correct Paxos, and try to get two values chosen.",
  },
  tour: {
    goal: "Open this run in the sandbox and add your own faults. Then switch to correct Paxos, and try to get two values chosen.",
  },
  "two-phases": {
    goal: "In a new cluster of five, proposers skip phase 1, and Learn messages are held. Propose apple at n1, then pear at n5, and see two values chosen.",
  },
  "one-value": {
    goal: "In a new run, acceptors ignore their promises, and n1's Accepts are held. Propose pear at n5, then release the held Accepts.",
  },
  binding: {
    goal: "With a different bug, proposers ignore the reports in Promises. Learn messages are held. Get two values chosen with two proposals.",
  },
  majorities: {
    goal: "Four nodes are partitioned into two pairs, and a pair counts as a quorum. Propose apple at n1 and pear at n4.",
  },
  minority: {
    goal: "In a new run, learners treat two Accepted replies as a quorum, and only n1 and n2 have accepted apple. Partition n1 and n2 from the rest, then propose pear at n5.",
  },
  persistence: {
    goal: "With a different bug, acceptors forget their promise when they restart. All five have promised n5's ballot, and the Accepts of n4 (apple) and n5 (pear) are held. Kill and restart n1, n2 and n3, then release n4's Accepts, then n5's.",
  },
  numbers: {
    goal: "In a new run, n1 forgets its ballots when it restarts, and only n2 has accepted apple. Kill n1, restart it and propose pear there. Compare the ballots of the two Accepts.",
  },
  schemes: {
    goal: "Ballots come from fixed ranges, and n5 crashed after a majority promised its ballot. Try to get a value chosen without restarting n5.",
  },
  retries: {
    goal: "Back-off is off, and Accepts are held. Propose apple at n1 and pear at n5. Then release the Accepts of the proposer with the lower ballot, three times for each proposer.",
  },
  degradation: {
    goal: "Kill three nodes and propose apple at n1. How many of them must restart before apple is chosen?",
  },
  log: {
    goal: "In a correct cluster, n1 is the leader. Put a value at n3, and see that the ballot stays 1.n1. Then kill n1 and put a value at n2, which must run phase 1.",
    solved: "n2 ran phase 1 with a higher ballot, and is now the leader.",
  },
  gaps: {
    goal: "In a new run, n1's Accepts of y=2 in slot 2 are held, and z=3 is chosen in slot 3. Kill n1, then get z at n2, and see slot 2 filled with a no-op.",
    solved: "The new leader filled slot 2 with a no-op, so slot 3 can be applied.",
  },
  reads: {
    goal: "In a new run, leaders answer reads alone, and n1 has written fruit=apple. Partition n1 from the others, put fruit=pear at n2, then get fruit at n1.",
    solved: "A read returned an old value after a newer write had finished. That is not linearizable.",
  },
  lock: {
    goal: "A compare-and-swap (CAS) also stops a late write. In a new run, A's lease has expired and B has written 150. Click a node, open More, and try CAS from 100 to 110. Then use CAS to add A's 10 correctly.",
    solved: "The balance is 160, so both updates count. Like a token, CAS checks and writes in one step.",
  },
};
