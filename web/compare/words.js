// The texts of the comparison of two runs.

import { words } from "../words.js";

const { counted } = words;

export const compareWords = {
  first: "First run",
  second: "Second run",
  choose: "Choose…",
  shown: /** @param {string} name */ (name) => `current run: ${name}`,
  /** @param {string} title @param {number} count */
  snapshot: (title, count) => `${title} (the first ${counted(count, "event")})`,
  kinds: /** @type {Record<string, string>} */ ({ run: "Runs", story: "Stories", branch: "Branches", own: "Open here" }),
  pickFile: "File…",
  /** @param {string} which */
  pickFor: (which) => `${which}: pick a log (.jsonl)`,
  noBranch: "That branch no longer exists. Choose another one.",
  swap: "Swap",
  badLink: "This link does not name two runs. It must have the form compare=run:NAME,story:NAME.",
  openFirst: "Choose two runs: from the list, or by dropping a log here.",
  /** @param {string} name */
  loading: (name) => `Loading ${name}…`,
  comparing: "Comparing the events…",
  /** @param {number} most */
  tooLong: (most) => `Runs of more than ${counted(most, "event")} are too long to compare.`,

  // What counts as a difference
  beside: "Align events",
  by: { lines: "by content", order: "by position" },
  exactly: "Also compare timestamps (exact bytes)",
  /** @param {"lines" | "order"} by @param {boolean} exact */
  notion: (by, exact) => {
    if (exact) return "Two events are the same only if their bytes are equal.";
    if (by === "order") return "Times and run names are ignored.";
    return "Times, run names, sequence numbers, incarnations and instance numbers are ignored.";
  },

  // The differences
  same: "No difference: the two runs have the same events.",
  /** @param {number} count @param {number} moved */
  differences: (count, moved) =>
    `${counted(count, "difference")}${moved === 0 ? "" : `, ${moved === count ? (count === 1 ? "which is" : "all of them") : `${moved.toLocaleString("en")} of them`} in order only`}.`,
  /** @param {number} row */
  alikeUntil: (row) => (row === 0 ? "The two runs differ from the first event on." : `The first ${counted(row, "event")} ${row === 1 ? "is" : "are"} the same.`),
  /** @param {string} what @param {string} moment */
  inFirst: (what, moment) => `The first run continues with: “${what}” (${moment})`,
  /** @param {string} what @param {string} moment */
  inSecond: (what, moment) => `the second: “${what}” (${moment})`,
  /** For two different events with the same description. @param {string} what @param {string} moment @param {string} other the moment in the second run */
  inBoth: (what, moment, other) => `Both runs continue with: “${what}” (${moment === other ? moment : `${moment}, and ${other} in the second`})`,
  /** @param {{name: string, a: string, b: string}[]} found */
  differIn: (found) => `but they differ: ${found.map(({ name, a, b }) => `${name}: “${a}” in the first, “${b}” in the second`).join("; ")}`,
  /** One field of one event. @param {string} name @param {string} held */
  keeps: (name, held) => `(${name}: ${held})`,
  onceMore: "but one run has this event more often, or at another position",
  /** Labels for the fields of a node's state. */
  memory: /** @type {Record<string, string>} */ ({
    ...words.roles,
    "proposer.pushing": "the value in the proposer's Accept",
    "proposer.highest": "the highest ballot that the proposer has seen",
    "proposer.last_round": "the round that the proposer used last",
    "proposer.attempt": "the proposer's attempt",
    "proposer.wishes": "client requests",
  }),
  inMemory: {
    /** @param {string} name */
    after: (name) => `${name} afterwards`,
    /** @param {string} name */
    before: (name) => `${name} before`,
  },
  ended: "end of the run",
  /** @param {boolean} moved */
  movedOnly: (moved) => (moved ? "Both runs have these events, at different positions." : ""),
  firstDifference: "first difference",
  toFirst: "First difference",
  previous: "Previous difference",
  next: "Next difference",
  back: "Step back",
  forward: "Step forward",
  cursor: "Row",
  /** @param {number} row @param {number} count */
  rowOf: (row, count) => `row ${(row + 1).toLocaleString("en")} of ${count.toLocaleString("en")}`,
  /** @param {string} which @param {string} title */
  canvasLabel: (which, title) => `Space-time view of the ${which.toLowerCase()}, ${title}. The sentences and the table below say what differs.`,
  nothingHere: "no event in this row",
  sameHere: "the same here",
  differsHere: "different here",

  // Figures
  figures: "Figures",
  figure: "figure",
  verdict: "Verdict",
  majorities: "majorities",
  broken: "Violations",
  chosen: "Chosen",
  nothing: "nothing",
  /** @param {string} value @param {string} ballot */
  chosenAt: (value, ballot) => `${value} at ${ballot}`,
  /** @param {number} count */
  andMore: (count) => `${count.toLocaleString("en")} more`,
  timeToChoice: "Time from first request to chosen value",
  lasted: "Duration",
  ballots: "Ballots",
  messages: "Messages",
  /** @param {string} kind */
  ofKind: (kind) => `– ${kind}`,
  lost: "Lost messages",
  differs: "differs",
};
