// The texts of the broken variants and of the repair exercise.

import { words as base } from "../words.js";

const { counted } = base;

const APPLIED_TWICE = "Write applied twice: n1 runs the repeated fruit=apple again in slot 3, which overwrites pear.";

export const variantWords = {
  // The list
  variantsTitle: "Broken variants",
  variantsIntro:
    "Each variant is Paxos with one deliberate mistake, and some of these mistakes occurred in real systems. " +
    "Open one to see what goes wrong, and why. In a single-decree variant, “Fix the bug” lets you edit the code.",
  openVariants: "See the broken variants",
  /** @param {number} shown @param {number} all */
  variantCount: (shown, all) => (shown === all ? `${all} variants` : `${shown} of ${all} variants`),
  findVariant: "Search",
  findVariantHint: "name, system or keyword",
  violates: "Violates",
  lessonFilter: "Lesson",
  any: "any",
  noVariant: "No variant matches this filter.",
  loadingVariants: "Loading…",
  noVariants: "The list of broken variants could not be loaded. Reload the page to try again.",
  /** @param {string} name */
  unknownVariant: (name) => `There is no variant named “${name}”. Choose one from the list.`,
  /** @param {string} rule with its name */
  violatesRule: (rule) => `Violates ${rule}`,
  seenIn: "Seen in",
  multiPaxos: "Multi-Paxos",
  multiVariants: "Variants of Multi-Paxos",

  // One variant
  backToVariants: "All variants",
  /** @param {string} title */
  relatedLesson: (title) => `Lesson: ${title}`,
  /** @param {number} steps */
  shortest: (steps) => `Shortest counterexample: ${counted(steps, "step")}`,
  neverChosen: "Safe, but rejects the promised ballot",
  mayStall: "Safe, but may never finish",
  notReached: "Shortest counterexample: unknown",
  aspects: { harm: "The harm", cause: "The cause" },
  moreAboutVariant: "More about this bug",
  noHarmYet: "This run violates a rule, but ends before that does any harm.",
  /**
   * The harm and the cause in a variant's default story, where the checker has no sentence or an unclear one.
   * @type {Record<string, {harm?: string, cause?: string}>}
   */
  described: {
    "strict-accept": {
      harm: "Every node is up and no message is lost, but the client's request times out with nothing chosen.",
      cause: "An acceptor rejects the Accept for the very ballot that it has promised.",
    },
    "accepts-once": {
      harm: "n5 can reach a majority, but cannot finish a ballot. Its client does not find out that apple is chosen.",
      cause: "n3 has accepted apple, and rejects the same value in a higher ballot.",
    },
    "stale-nack": {
      harm: "The network has healed, but n1 does not retry. Its client's request times out with nothing chosen.",
      cause: "A Nack for 1.n1 makes n1 abandon 2.n1 and cancel its phase timeout.",
    },
    "never-retries": {
      harm: "The client is still waiting, but n1 has stopped trying. It would not retry even if a majority came back.",
      cause: "The first ballot times out, and n1 schedules no retry.",
    },
    "no-backoff": {
      harm: "Ten ballots have been abandoned, and nothing is chosen.",
      cause: "n1 retries at once, so its Prepare arrives before the delayed Accepts of n5.",
    },
    "ranges-starve": {
      harm: "Four of five nodes are up, but a proposal has failed at each of them.",
      cause: "The acceptors have promised a ballot of n5, which is now down. No other node owns a higher ballot.",
    },
    "answer-when-promised": { harm: "n1 replied to its client that apple is chosen, but the chosen value is pear." },
    "promise-not-raised": { cause: "n3 accepted pear at 1.n2 without promising 1.n2, and now accepts the lower 1.n1." },
    "half-quorum": {
      harm: "n1 has learned apple, and n4 pear. Neither is chosen, because a majority is three of four.",
    },
    "across-ballots": { cause: "n1 learns apple by adding an Accepted for 1.n1 to an Accepted for 2.n1." },
    "reply-before-write": { cause: "n2 sends Accepted before apple is on its disk, and is about to lose power." },
    "sync-lies": { cause: "n2 restarts without apple, because its sync had reported success without doing anything." },
    "sync-retried": { cause: "n2 restarts without apple. The failed sync dropped it, but the retry reported success." },
    "unknown-as-failed": { cause: "The request timed out after n1 had sent Accept, so n1 could not know the outcome." },
    "own-value-told": { cause: "n2 has learned apple, but its reply repeats the value that its client proposed." },
    "leader-reads-alone": { cause: "n1 replied from its own store, without checking that it is still the leader." },
    "no-sessions": {
      harm: APPLIED_TWICE,
      cause: "The client repeated its write, and the store did not recognise it as a repeat.",
    },
    "snapshot-without-sessions": { harm: APPLIED_TWICE },
    "watch-skips-gap": { cause: "n3 caught up from a snapshot, which holds the keys but not their earlier changes." },
    "edited-lists": {
      harm: "Alice and Bob both get the lock. n1 counted two of its three voters, and n3 three of its five. These two majorities share no node.",
      cause:
        "The lists of n3, n4 and n5 have been edited to name five voters. No slot records that, so n1 and n2 still treat n4 and n5 as spares.",
    },
    "snapshot-without-voters": { cause: "n4 skips the change with a snapshot, and keeps its old list of five voters." },
    "expire-ignores-renewal": {
      harm: "B gets the lock, although A has renewed its lease in time and still relies on it.",
      cause: "n3 has missed the renewal and proposes an expiry. The store will apply it despite the renewal.",
    },
    "expire-without-log": {
      harm: "n1 has given the lock to B, but n3 replies that A holds it.",
      cause: "n1 deletes A's lock by its own timer. No slot records that, so n3 will not do the same.",
    },
  },
  consequenceTitle: "What goes wrong",
  changeTitle: "The change",
  /** When the driver calls a hook of `Roles`, by the hook's name. @type {Record<string, string>} */
  hooks: {
    recover: "A node calls recover() at each restart, with the state that it read from disk.",
    arrange:
      "A node calls arrange() with the writes and messages of each step, and performs them in the returned order.",
  },
  wraps: "This method wraps the correct one, which it calls through super().",
  sameAs: "unchanged",
  removed: "removed",
  added: "added",
  /** @param {number} added @param {number} removed */
  diffLabel: (added, removed) =>
    `Change in the handler: ${counted(removed, "line")} removed, ${counted(added, "line")} added`,
  boundTitle: "Model checker results",
  storiesTitle: "Runs with this bug",
  /** Label a story of a variant. @param {string} name */
  storyName: (name) => {
    if (name.endsWith("-shortest")) return "Shortest counterexample";
    if (name.endsWith("-by-hand")) return "Step by step";
    return name.startsWith("broken-") ? "Full scenario" : `Scenario “${name.split("--")[0]}”`;
  },
  atStart: "Go to the start",
  quotedTitle: "Evidence in the log",
  noViolation: "This run violates no safety rule. The bug delays or prevents progress.",
  /** @param {number} count */
  moreViolations: (count) => `The verdict in Details lists ${counted(count, "more violation")}.`,
  noStories: "This bug has no recorded run. Try it in the sandbox.",
  forkIt: "Open in the sandbox",

  // The repair exercise
  repairIntro: "Edit the handler and select Run. Your code must be safe, and must still get values chosen.",
  repairStart: "Fix the bug",
  repairClose: "Close the editor",
  editor: "The handler's source",
  settingIntro:
    "This variant changes only a setting. It is safe, but a run may never finish. Edit the value and select Run.",
  settingEditor: "The setting",
  editorHelp: "Ctrl+Enter runs. Esc, then Tab, leaves the editor.",
  theEditor: "the editor",
  fieldsTitle: "Fields",
  showChange: "Show the change, which gives away the fix",
  run: "Run",
  running: "Running…",
  stopRepair: "Stop",
  repairStopped: "Stopped before the checks finished, so there is no result.",
  engineStarts: "Starting Python in the browser. The first start takes a few seconds.",
  /** @param {number} percent */
  engineProgress: (percent) => `Loading Python for this tab… ${percent} %`,
  anotherBug: "Fix another bug",
  /** @param {number} number @param {number} count @param {string} name */
  checking: (number, count, name) => `Check ${number} of ${count}: ${name}…`,
  reset: "Reset",
  /** @param {number} count */
  earlierCode: (count) => (count === 1 ? "Your earlier code" : `Your earlier code (${count} versions, newest first)`),
  restoreCode: "Restore this code",
  showCorrect: "Show the solution",
  needsSandbox:
    "Your code could not be run, because Python did not start in the browser. Reload the page to try again.",
  needsPyodide:
    "Running your code needs Pyodide (Python in the browser), because the server never runs edited code. To install it, run `make pyodide`, which needs npm, and reload this page. Until then you can compare your fix with the solution.",
  answerTitle: "Result",
  repaired: "Fixed",
  repairedSoFar: "Fixed in all states that were checked",
  notRepaired: "Not fixed",
  checks: {
    counterexample: "Counterexamples",
    /** @param {number} count */
    gone: (count) => `no violation in ${counted(count, "recorded run")}`,
    /** @param {string} story @param {string} rule */
    violated: (story, rule) => `${story} violates ${rule}`,
    tests: "Directed tests",
    /** @param {number} count @param {boolean} passed */
    tested: (count, passed) => (passed ? `all ${count} passed` : `test ${count} failed`),
    model: "Model checker, every interleaving within the bounds",
    modelPart: "Model checker",
    /** @param {string} bounds @param {number} distinct */
    explored: (bounds, distinct) => `${distinct.toLocaleString("en")} states (${bounds})`,
    clean: "no violation",
    /** @param {string[]} rules */
    broken: (rules) => `violates ${rules.join(", ")}`,
    incomplete: "the search stopped at its state limit",
    seeds: "Fuzzer",
    /** @param {number} count */
    quiet: (count) => `no violation in ${counted(count, "seed")}`,
    /** @param {number} seed @param {string} rule */
    found: (seed, rule) => `seed ${seed} violates ${rule}`,
  },
};
