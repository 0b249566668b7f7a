// The challenges on Multi-Paxos, by the ID of their lesson.

/** Build a challenge's recipe, in which the client requests and faults follow each other. @param {any[]} steps @param {any} [part] */
function recipe(steps, part = {}) {
  // A position past the end of the log means that the step waits until the cluster is idle.
  const commands = steps.map((step) => ({ after: 9_999, do: step }));
  return { v: 1, seed: 7, nodes: 3, protocol: "multi", variant: null, manual: false, scenario: null, settings: {}, limits: { lines: 20_000, ms: 3_000 }, commands, ...part };
}

/** @param {string} key @param {string} value */
const putAtN1 = (key, value) => ({ put: { key, value, at: "n1" } });

/** Settings under which a gap stays open while the student thinks. */
const NO_RETRIES = { election_timeout_ms: 120_000, resend_interval_ms: 60_000 };

/** @param {string} holder @param {number} ttlS */
const lockAtN1 = (holder, ttlS) => ({ lock: { key: "account", holder, ttl_s: ttlS, at: "n1" } });

/** @type {Record<string, import("../challenges.js").Definition>} */
export const MULTI_CHALLENGES = {
  log: { recipe: recipe([putAtN1("x", "1")]), isSolved: ({ log }, at) => log.replicas.nodeAt("n2", at).leads !== null },
  gaps: {
    recipe: recipe([putAtN1("x", "1"), { hold: { name: "slot-2", from: "n1", to: ["n2", "n3"], kinds: "accept", slot: 2 } }, putAtN1("y", "2"), putAtN1("z", "3")], { settings: NO_RETRIES }),
    inputs: { key: "z" },
    isSolved: ({ log: { replicas } }, at) => replicas.chosenAt(2, at).some((batch) => replicas.batchesOf(2)[batch].name === "no-op"),
  },
  reads: {
    recipe: recipe([putAtN1("fruit", "apple")], { variant: "leader-reads-alone" }),
    inputs: { key: "fruit", value: "pear" },
    isSolved: ({ findings }, at) => findings.some((one) => one.entry?.rule === "linearizable" && one.at <= at),
  },
  lock: {
    recipe: recipe([putAtN1("balance", "100"), lockAtN1("A", 2), lockAtN1("B", 3600), putAtN1("balance", "150")], { limits: { lines: 20_000, ms: 5_000 } }),
    inputs: { key: "balance", value: "110" },
    isSolved: ({ log }, at) => log.history.operations.some(({ op, key, condition, value, status, end }) => op === "cas" && key === "balance" && condition === "value = 150" && value === "160" && status === "ok" && end <= at),
  },
};
