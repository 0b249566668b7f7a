// The challenges on single-decree Paxos, by the ID of their tour or lesson.

/** The limits of a challenge's run. The virtual time after each command is enough for all of its effects. */
const LIMITS = { lines: 20_000, ms: 3_000 };

/** Build a sandbox recipe from the fields that differ from the defaults. @param {any} part */
const recipe = (part) => ({ v: 1, seed: 7, nodes: 5, variant: null, manual: false, scenario: null, settings: {}, limits: LIMITS, commands: [], ...part });

/** Settings under which no phase times out while the user thinks, and no node starts a ballot without a client request. */
const NO_TIMEOUTS = { patience_ms: 600_000, own_ballots: false };

/** Schedule commands for the start of the run. @param {any[]} steps */
const atStart = (...steps) => steps.map((step) => ({ after: 0, do: step }));

/** Holds all Learn messages, so that a later proposer does not already know the result. */
const HOLD_LEARNS = { hold: { name: "news", kinds: "learn" } };

/** @type {Record<string, import("../challenges.js").Definition>} */
export const SINGLE_CHALLENGES = {
  intro: {
    recipe: { v: 1, seed: 7, nodes: 5, variant: "ignore-accepted", manual: false, scenario: "intro", settings: {}, commands: [] },
  },
  tour: {
    recipe: { v: 1, seed: 7, nodes: 5, variant: "ignore-accepted", manual: false, scenario: "tour", settings: {}, commands: [] },
  },
  "two-phases": { recipe: recipe({ variant: "skips-phase-1", settings: NO_TIMEOUTS, commands: atStart(HOLD_LEARNS) }) },
  "one-value": {
    recipe: recipe({
      variant: "accept-below-promise",
      settings: NO_TIMEOUTS,
      commands: atStart(HOLD_LEARNS, { hold: { name: "accepts", from: "n1", kinds: "accept" } }, { propose: { name: "apple", at: "n1", value: "apple" } }),
    }),
  },
  binding: { recipe: recipe({ variant: "ignore-accepted", settings: NO_TIMEOUTS, commands: atStart(HOLD_LEARNS) }) },
  majorities: {
    recipe: recipe({ variant: "half-quorum", nodes: 4, settings: NO_TIMEOUTS, commands: atStart({ partition: [["n1", "n2"], ["n3", "n4"]] }) }),
  },
  minority: {
    recipe: recipe({
      variant: "small-quorum",
      settings: NO_TIMEOUTS,
      commands: atStart(HOLD_LEARNS, { hold: { name: "accepts", from: "n1", to: ["n3", "n4", "n5"], kinds: "accept" } }, { propose: { name: "apple", at: "n1", value: "apple" } }),
    }),
  },
  persistence: {
    recipe: recipe({
      variant: "promise-forgotten",
      settings: NO_TIMEOUTS,
      commands: [
        ...atStart(HOLD_LEARNS, { hold: { name: "accepts", from: ["n4", "n5"], kinds: "accept" } }, { propose: { name: "apple", at: "n4", value: "apple" } }),
        { after: 60, do: { propose: { name: "pear", at: "n5", value: "pear" } } },
      ],
    }),
  },
  numbers: {
    recipe: recipe({
      variant: "number-reused",
      nodes: 3,
      settings: NO_TIMEOUTS,
      commands: atStart({ hold: { name: "accepts", from: "n1", to: ["n1", "n3"], kinds: "accept" } }, { propose: { name: "apple", at: "n1", value: "apple" } }),
    }),
  },
  schemes: {
    recipe: recipe({
      settings: { ...NO_TIMEOUTS, number_scheme: "ranges" },
      commands: [
        ...atStart({ hold: { name: "last-accepts", from: "n5", kinds: "accept" } }, { propose: { name: "kiwi", at: "n5", value: "kiwi" } }),
        { after: 70, do: { kill: "n5" } },
      ],
    }),
  },
  retries: {
    recipe: recipe({ settings: { ...NO_TIMEOUTS, backoff: false }, commands: atStart({ hold: { name: "slow", kinds: "accept" } }) }),
  },
  degradation: { recipe: recipe({}) },
};
