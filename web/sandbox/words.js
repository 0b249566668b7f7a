// The texts of the sandbox.

import { words } from "../words.js";

const { counted } = words;

export const sandbox = {
  title: "A simulated cluster",
  how: "The sandbox runs the real nodes' protocol code in a deterministic simulation. Propose values, or read and write keys with Multi-Paxos, and inject any fault. A command at an earlier event starts a new branch, and the original run is kept.",
  off: "The sandbox starts when you need it.",
  /** @param {string} stage @param {number} percent */
  starting: (stage, percent) => `${sandbox.stages[stage] ?? "Starting"}… ${percent} %`,
  stages: /** @type {Record<string, string>} */ ({
    pyodide: "Loading Python for this tab",
    core: "Loading the protocol code",
    python: "Starting Python",
    ready: "Ready",
  }),
  startNow: "Start the sandbox",
  progress: "Sandbox start-up progress",
  running: "Computing the run…",
  forking: "Computing the branch…",
  exploring: "Checking every interleaving from here…",
  /** @param {number} last the number of its last event @param {string} stopped why the run ends there */
  wentOn: (last, stopped) => `The run continued to event ${last.toLocaleString("en")}. ${stopped}`,
  newRun: "New run…",
  back: "Previous run",
  /** @param {number} branches */
  backHint: (branches) => `Show the previous run, ${branches > 1 ? `with its ${counted(branches, "branch", "branches")}` : "as you left it"}. The current run is kept.`,
  openingTitle: "Preparing your run",
  /** @param {number} seed @param {number} nodes @param {number} commands @param {string | null} scenario */
  openingWhat: (seed, nodes, commands, scenario) =>
    `Seed ${seed}, ${counted(nodes, "node")}${scenario === null ? "" : `, the scenario ${scenario}`}${commands === 0 ? "" : `, ${counted(commands, "command")}`}. The simulation is deterministic, so the run is the same every time.`,
  fromTable: "Or start from what each acceptor has accepted:",
  make: "Run it",
  seed: "Seed",
  nodes: "Nodes",
  /** @param {number} phase */
  quorum: (phase) => `Phase ${phase} quorum`,
  usualQuorum: "majority",
  /** @param {number} size @param {number} nodes */
  badQuorum: (size, nodes) => `A quorum size must be a whole number from 1 to ${nodes}, the number of nodes, not ${size}.`,
  scheme: "Ballots",
  schemes: { rounds: "round and node", interleaved: "interleaved", ranges: "one range per node" },
  protocol: "Protocol",
  protocols: { single: "single-decree Paxos", multi: "Multi-Paxos" },
  variant: "Variant",
  ownAnswers: "Your answers to Write Paxos",
  correct: "correct Paxos",
  by: "Messages",
  byItself: "automatic delivery",
  byHand: "manual delivery",
  conditions: "Network",
  conditionNames: { calm: "reliable", lossy: "loses 10 %", slow: "delays by 5 to 40 ms", doubled: "duplicates 20 %" },
  first: "original run",
  wayName: "counterexample",
  /** @param {number} count */
  branch: (count) => `branch ${count}`,
  branches: "Branches",
  /** @param {string} name @param {number} lines */
  show: (name, lines) => `Show ${name}, ${counted(lines, "event")}`,
  rename: "Rename",
  drop: "Delete",
  /** @param {string} name */
  renameOne: (name) => `Rename ${name}`,
  /** @param {string} name */
  dropOne: (name) => `Delete ${name}`,
  /** @param {string} name */
  restoreOne: (name) => `Restore ${name}`,
  name: "Name of the branch",
  nameUsed: "Another branch has this name. Choose a different one.",
  compare: "Compare",
  /** @param {string} name */
  compareOne: (name) => `Compare ${name} with the current branch`,
  /** @param {number} at @param {number} divergence @param {string} parent */
  forkText: (at, divergence, parent) =>
    `forked from ${parent} after event ${(at + 1).toLocaleString("en")}${divergence < 0 ? ", with no difference" : `; the first difference is event ${(divergence + 1).toLocaleString("en")}`}`,
  shownBranch: "Branch",
  /** @param {number} at */
  forkedAfter: (at) => `forked after event ${(at + 1).toLocaleString("en")}`,
  /** @param {string} parent */
  backToParent: (parent) => `Back to ${parent}`,
  goFork: "Go to the fork",
  goDifference: "Go to the first difference",
  held: "Held messages and timers",
  heldNone: "No messages or timers are pending.",
  ownRun: "You are now in the sandbox. The browser's Back button returns to the recorded run.",
  clickToDeliver: "Manual delivery: click a message to deliver it, or click a node to fire its timers.",
  heldHow: "Messages wait until you deliver them, and timers until you fire them. The oldest is listed first.",
  heldByGate: "A hold fault keeps these messages back. All others are delivered normally.",
  heldPast: "This is an earlier event. To deliver the messages that were held here, start a new branch from it.",
  goBackHere: "Start a branch from here",
  deliver: "Deliver",
  dropShort: "Drop",
  /** @param {string} message */
  dropHeld: (message) => `Drop ${message}`,
  /** @param {string} node */
  receiverDown: (node) => `${node} is down`,
  olderFirst: "deliver the older one first",
  fire: "Fire",
  /** @param {any} one @param {string} slot the name of its slot, or "" */
  heldMessage: (one, slot) =>
    `${words.kinds[one.kind] ?? one.kind[0].toUpperCase() + one.kind.slice(1)} ${one.from} → ${one.to}${slot ? `, slot ${slot}` : ""}${one.ballot ? `, ${one.ballot}` : ""}${one.value ? `, ${typeof one.value === "string" ? `'${one.value}'` : "a long value"}` : ""}${
      one.accepted && one.accepted !== "none" ? `, reports ${one.accepted}` : ""
    }`,
  /** @param {any} one */
  heldTimer: (one) => `${one.node}'s timer '${one.timer === "patience" ? "phase timeout" : one.timer.replace("_", " ")}'`,
  messageTitle: "Commands for this message",
  dropMessage: "Drop it",
  delayMessage: "Delay it by 50 ms",
  duplicateMessage: "Duplicate it",
  releaseMessage: "Release it",
  deliverMessage: "Deliver it now",
  fork: "Fork into the sandbox",
  forkHint: "The sandbox simulates the same run, so that you can give commands at any of its events.",
  recorded: "This run is recorded, so it accepts no commands.",
  recordedHow: "The sandbox cannot reproduce this run, because it has no recipe.",
  recordedAsk: "This command runs the model checker from the current event:",
  explore: "Explore from here",
  noExploringOwnCode: "“Explore from here” is not available, because the web UI never executes the code in a run's record. To run the model checker on your file, use `paxos-lab try FILE`.",
  noExploringSizes: "“Explore from here” is not available for a run with its own quorum sizes. To check the sizes, run `paxos-lab explore` with `--quorums`.",
  /** @param {number} at */
  exploreNow: (at) => `Explore from event ${at.toLocaleString("en")}`,
  exploreHow: "The model checker tries every interleaving of messages that can follow this event, within these bounds.",
  bounds: /** @type {Record<string, string>} */ ({ ballots: "Further ballots", crashes: "Crashes", disk_faults: "Disk faults" }),
  stop: "Stop",
  /** @param {number} at */
  answerAt: (at) => `From event ${at.toLocaleString("en")} on`,
  verdicts: /** @type {Record<string, string>} */ ({
    "safe within bounds": "✓ No violation is possible within these bounds.",
    "can go wrong": "✗ A violation is possible.",
    "already wrong": "✗ Safety is already violated.",
    unknown: "? The result is unknown.",
  }),
  /** @param {number} ballots the number of further ballots that were searched completely */
  safeWith: (ballots) => `✓ No violation is possible with ${ballots === 0 ? "no further ballot" : counted(ballots, "further ballot")}; the search with ${ballots + 1} is incomplete.`,
  can: "Can still be chosen",
  any: "any client's value",
  anyOther: "any other client's value",
  canSeen: "Can still be chosen (found so far)",
  none: "nothing",
  noneSeen: "none found; the search is incomplete",
  already: "Already chosen",
  looked: "Searched",
  complete: "search complete",
  notComplete: "search incomplete",
  way: "Shortest counterexample",
  takeHow: "The simulator reproduced this violation. The branch keeps the run up to this event, and then takes these steps with manual delivery.",
  openShortest: "Open the counterexample as a branch",
  takeAlone: "The simulator reproduced this violation. The sandbox repeats this log with manual delivery, and then takes these steps.",
  openAlone: "Open the counterexample in the sandbox",
  noWay: "The sandbox cannot reproduce this counterexample.",
  /** @param {number} count */
  states: (count) => counted(count, "state"),
  /** @param {{command: number, sentence: string}[]} refused @param {number} count the number of all commands */
  skipped([first, ...others], count) {
    const numbers = others.slice(0, 10).map((one) => one.command + 1);
    const more = others.length > numbers.length ? ` and ${others.length - numbers.length} more` : "";
    const also = others.length > 0 ? ` Also skipped: ${numbers.join(", ")}${more}.` : "";
    return `Command ${first.command + 1} of ${count} was skipped: ${first.sentence}${also} The rest of the run is shown.`;
  },
  noSuchEvent: (/** @type {string} */ id) => `The run has no event ${id}, so it is shown at its end.`,
  tooManyBranches: "This run has too many branches. Delete one in Details first.",
  /** @param {number} commands */
  tooLong: (commands) => `A link cannot hold ${counted(commands, "command")}: it would be too long. Export the scenario file instead.`,
  linkOverLimit: (/** @type {number} */ most) => `This sandbox link is damaged: its recipe is longer than the limit of ${most.toLocaleString("en")} characters. Ask for the link again, or start a new run.`,
  noRecipe: "This sandbox link is damaged: it contains no valid recipe. Ask for the link again, or start a new run.",
  judging: "Checking the log…",
  gone: "The command was not applied, because its run is no longer open.",
  wantsSandbox: "No sandbox run is open. Start one first.",
};
