// The texts of the known bugs (the variants) and of the repair exercise.

import { words as base } from "../words.js";

const { counted } = base;

export const variantWords = {
  // The list
  variantsTitle: "Known bugs",
  variantsIntro: "Each variant is Paxos with one small bug, and many of these bugs occurred in real systems. Open one to see the changed code and a run that fails.",
  openVariants: "See the known bugs",
  /** @param {number} shown @param {number} all */
  variantCount: (shown, all) => (shown === all ? `${all} variants` : `${shown} of ${all} variants`),
  findVariant: "Search",
  findVariantHint: "name, system or keyword",
  violates: "Violates",
  lessonFilter: "Lesson",
  any: "any",
  noVariant: "No variant matches this filter.",
  loadingVariants: "Loading…",
  noVariants: "The list of known bugs could not be loaded. Reload the page to try again.",
  /** @param {string} name */
  unknownVariant: (name) => `There is no variant named “${name}”. Choose one from the list.`,
  /** @param {string} rule with its name */
  violatesRule: (rule) => `Violates ${rule}`,
  seenIn: "Seen in",
  multiPaxos: "Multi-Paxos",
  multiVariants: "Bugs in Multi-Paxos",

  // One variant
  backToVariants: "All known bugs",
  /** @param {string} title */
  relatedLesson: (title) => `Lesson: ${title}`,
  /** @param {number} steps */
  shortest: (steps) => `Shortest counterexample: ${counted(steps, "step")}`,
  neverChosen: "Safe, but no value is ever chosen",
  mayStall: "Safe, but may never finish",
  notReached: "Shortest counterexample: unknown",
  consequenceTitle: "What goes wrong",
  changeTitle: "The change",
  /** When the driver calls a hook of `Roles`, by the hook's name. @type {Record<string, string>} */
  hooks: {
    recover: "A node calls recover() at each restart, with the state that it read from disk.",
    arrange: "A node calls arrange() with the writes and messages of each step, and performs them in the returned order.",
  },
  wraps: "This method wraps the correct one, which it calls through super().",
  sameAs: "unchanged",
  removed: "removed",
  added: "added",
  /** @param {number} added @param {number} removed */
  diffLabel: (added, removed) => `Change in the handler: ${counted(removed, "line")} removed, ${counted(added, "line")} added`,
  boundTitle: "Model checker results",
  storiesTitle: "Runs with this bug",
  /** Label a story of a variant. @param {string} name */
  storyName: (name) => {
    if (name.endsWith("-shortest")) return "Shortest counterexample";
    if (name.endsWith("-by-hand")) return "Step by step";
    return name.startsWith("broken-") ? "Full scenario" : `Scenario “${name.split("--")[0]}”`;
  },
  atViolation: "Go to the violation",
  atStart: "Go to the start",
  atEnd: "Go to the end",
  quotedTitle: "Evidence in the log",
  noViolation: "This run violates no safety rule. The bug delays or prevents a decision.",
  /** @param {number} count */
  moreViolations: (count) => `The verdict in Details lists ${counted(count, "more violation")}.`,
  noStories: "This bug has no recorded run. Try it in the sandbox.",
  forkIt: "Open in the sandbox",

  // The repair exercise
  repairTitle: "Fix the bug",
  repairIntro: "Edit the handler and select Run. The lab replays the counterexample with your code, then runs the model checker on a small cluster.",
  repairStart: "Fix the bug",
  repairClose: "Close the editor",
  editor: "The handler's source",
  settingIntro: "This variant changes only a setting. It is safe, but a run may never finish. Edit the value and select Run to repeat the runs that stalled.",
  settingEditor: "The setting",
  editorHelp: "Tab indents. Press Esc, then Tab, to leave the editor.",
  run: "Run",
  running: "Running…",
  stopRepair: "Stop",
  repairStopped: "Stopped before your handler or the model checker finished, so there is no result.",
  engineStarts: "Starting Python in the browser. The first start takes a few seconds.",
  engineSearches: "Replaying the counterexample and running the model checker.",
  reset: "Reset",
  showCorrect: "Show the solution",
  noRepair: "This variant has no code that can be edited here.",
  needsSandbox: "Your code could not be run, because Python did not start in the browser. Reload the page to try again.",
  needsPyodide:
    "Running your code needs Pyodide (Python in the browser), because the server never runs edited code. To install it, run `make pyodide`, which needs npm, and reload this page. Until then you can compare your fix with the solution.",
  answerTitle: "Result",
  repaired: "Fixed",
  repairedSoFar: "Fixed in all states that were checked",
  notRepaired: "Not fixed",
  checks: {
    counterexample: "Counterexample",
    gone: "replays without a violation",
    /** @param {string} sentence */
    otherWay: (sentence) => `no violation; the run now takes a different course: ${sentence}`,
    /** @param {string} rule */
    still: (rule) => `still violates ${rule}`,
    model: "Model checker, every interleaving",
    modelPart: "Model checker",
    /** @param {string} bounds @param {number} distinct */
    explored: (bounds, distinct) => `${distinct.toLocaleString("en")} states (${bounds})`,
    clean: "no violation",
    /** @param {string[]} rules */
    broken: (rules) => `violates ${rules.join(", ")}`,
    incomplete: "the search stopped at its state limit",
    choose: "A value can still be chosen",
    chosen: "yes",
    neverChosen: "no: rejecting every message is safe, but makes no progress",
    seeds: "Fuzzer",
    /** @param {number} count */
    quiet: (count) => `no violation in ${counted(count, "seed")}`,
    /** @param {number} seed @param {string} rule */
    found: (seed, rule) => `seed ${seed} violates ${rule}`,
  },
};
