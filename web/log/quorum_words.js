// The texts of a run that has a quorum size for each phase. quorum_wording.js applies them.

export const quorumWords = {
  /** @param {number[]} sizes @param {number} nodeCount */
  sizes: ([first, second], nodeCount) => `${first} of ${nodeCount} in phase 1, ${second} of ${nodeCount} in phase 2`,
  /** Mirrors paxos/quorums.py. @param {number[]} sizes @param {number} nodeCount */
  warning: ([first, second], nodeCount) =>
    `Warning: a phase 1 quorum of ${first} need not overlap a phase 2 quorum of ${second} ` +
    `among ${nodeCount} nodes, so two values can be chosen.`,
  /** What replaces "majority" in each kind of caption. @type {Record<string, string>} */
  nouns: { quorum: "phase 1 quorum", chosen: "phase 2 quorum", violation: "phase 2 quorum" },
  /**
   * What replaces the catalogue's claims about overlap and safety, by kind of caption.
   * @param {number[]} sizes @param {number} nodeCount @param {boolean} canMiss
   * @returns {Record<string, {text?: string, why?: string}>}
   */
  captions([first, second], nodeCount, canMiss) {
    const overlap = canMiss
      ? `A phase 1 quorum can miss a phase 2 quorum, because ${first} + ${second} ≤ ${nodeCount}. So a higher ballot may choose another value.`
      : `Every phase 1 quorum shares an acceptor with every phase 2 quorum, because ${first} + ${second} > ${nodeCount}.`;
    const partitioned = `The network is partitioned. Phase 1 needs ${first} of ${nodeCount} nodes, and phase 2 needs ${second}.`;
    return {
      quorum: { why: `Each Promise reports the highest proposal that its acceptor has accepted. ${overlap}` },
      stuck: {
        why: "A phase cannot finish without its quorum. A proposer cannot tell a crashed node from a slow one.",
      },
      partition: { text: partitioned, why: overlap },
      ...(canMiss ? { all_learned: { why: overlap }, answered: { why: undefined } } : {}),
    };
  },
};
