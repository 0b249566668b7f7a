// The texts of the command controls. Each verb's own texts are in paxos/scenario/verbs.py.

import { words } from "../words.js";

const { joined } = words;

/** @type {Record<string, string>} */
const HELD_NAMES = { prepare: "Prepares", promise: "Promises", accept: "Accepts", nack: "Nacks", learn: "Learns" };

/** Why a command cannot be given now. */
export const obstacles = {
  changing: "The change of the voters is still in progress.",
  lastVoter: "The last voter cannot be removed.",
  /** @param {string} node */
  cannotVote: (node) => `${node} cannot vote with this disk. Replace it before you add it.`,
  noContact: "A change of the voters needs a running node that knows the current voters.",
  noMajority: "A change of the voters needs a running, connected majority.",
  noNewMajority: "The new voters would have no running, connected majority.",
  noOtherMajority: "Replace needs a running, connected majority without this node.",
  tooFewDisks: "No value can be chosen, because too few nodes have a voting disk.",
  noFault: "No network fault is active.",
  onlyChallengeHolds: "Only the challenge's holds are active, and Heal keeps them. Use Release to deliver their messages.",
  /** @param {string} node */
  unavailable: (node) => `${node} is unavailable. \`paxos-lab status\` says why, and what to do.`,
};

export const command = {
  /** Moves the unit from the label to the value. @param {string} label @param {string} value */
  setting: (label, value) => `${label.replace(" (ms)", "").toLowerCase()} to ${value}${label.endsWith("(ms)") ? " ms" : ""}`,
  toolbar: "Common commands",
  tools: /** @type {Record<string, string>} */ ({
    ...{ propose: "Propose", put: "Put", get: "Get", cas: "CAS", kill: "Kill", start: "Start", release: "Release" },
    ...{ partition: "Partition", heal: "Heal", by_hand: "Manual", automatic: "Automatic", add: "Add" },
  }),
  toolHints: /** @type {Record<string, string>} */ ({
    propose: "Send a client request to a node. Each request has a new value.",
    put: "Set a key to a value. For delete and compare-and-swap, click a node.",
    get: "Read a key.",
    cas: "Compare-and-swap: set a key only if it has the expected value.",
    add: "Ask the voters to make a spare a voter.",
    release: "Deliver one sender's held messages. Its later messages are held again.",
    by_hand: "Switch to manual delivery: deliver or drop each message yourself.",
    automatic: "Switch to automatic delivery: the pending messages arrive, and timers fire again.",
    kill: "Kill a node. It loses its memory and keeps its disk.",
    start: "Start a crashed node again from its disk.",
    partition: "Split the network into two groups that cannot reach each other.",
    heal: "Remove every partition and other network fault, except the holds of a challenge.",
  }),
  toolPrompts: /** @type {Record<string, string>} */ ({
    ...{ put: "Put at:", get: "Get at:", cas: "at:", kill: "Kill which node?", start: "Start which node?" },
    ...{ partition: "Select one side:", release: "Release which held messages?", add: "Add which spare?" },
  }),
  nothingHeld: "No messages are held at this moment.",
  /** @param {{from: string[], kinds: string[]}} release */
  heldGroup: ({ from: [sender], kinds: [kind] }) => `${sender}'s ${HELD_NAMES[kind] ?? `${kind} messages`}`,
  /** @param {string} value */
  proposeAt: (value) => `Propose “${value}” at:`,
  apply: "Apply",
  dragHint: "Drag across the ring to make a partition. Click a node or a message for more commands.",
  firstMove: "Click a node, or press a command and choose where to apply it.",
  clickHint: "Click a node for more commands.",
  title: "Commands",
  /** @param {string} node */
  titleTo: (node) => `Commands for ${node}`,
  chooseFirst: "Choose a node to see its commands.",
  chooseNode: "Choose a node, here or on the ring:",
  toCluster: "Network",
  toAll: "All nodes",
  directionNeeded: "A one-way cut needs a direction. Choose a sender, a different receiver, or both.",
  configureHow: "Empty fields keep their current setting.",
  more: "More…",
  rule: "Messages…",
  give: "Apply",
  leave: "Cancel",
  value: "Value",
  /** Offered in this order. The first six have a colour each. */
  sampleValues: "apple pear cherry lemon plum kiwi fig mango peach grape melon lime",
  /** @param {number} number */
  numberedValue: (number) => `value-${number}`,
  valueNeeded: "A value needs at least one letter, digit or symbol.",
  requestFields: /** @type {Record<string, string>} */ ({ key: "Key", expected: "Expected", value: "Value" }),
  noValue: "no key",
  keyNeeded: "A request needs a key.",
  requestSent: "The request was sent.",
  /** @param {string} op @param {string} key @param {string | null} value @param {string} node */
  request: (op, key, value, node) => `${op} ${key}${value === null ? "" : `=${value}`} at ${node}`,
  /** @param {string} request @param {string} node */
  requestAt: (request, node) => `${request} at ${node}`,
  /** @param {string} node */
  replace: (node) => `replace ${node}`,
  replacement: {
    pending: "in progress",
    /** @param {string} node @param {boolean} [isSpare] */
    done: (node, isSpare) => `done, and ${node} ${isSpare ? "is still a spare" : "votes again"}`,
    refused: "refused, because too few other voters answered",
    interrupted: "not finished; try again",
    /** @param {string} node */
    otherDisk: (node) => `not finished, and ${node} has another disk now`,
    /** @param {string} node */
    notAdmitted: (node) => `the other voters did not admit the new disk in time; replace ${node} again`,
    /** The new disk is admitted, but its node has not caught up. @type {Record<string, (node: string) => string>} */
    behind: {
      cutOff: (node) => `not finished until ${node} reaches a majority and catches up`,
      down: (node) => `not finished until ${node} is started and catches up`,
      paused: (node) => `not finished until ${node} is resumed and catches up`,
      running: (node) => `not finished until ${node} catches up; send it a request`,
    },
  },
  replies: {
    waiting: "no reply yet",
    ok: "done",
    missing: "the key does not exist",
    mismatch: "not changed, because the key does not have the expected value",
    comparison: "the comparison failed",
    unknown: "no reply, so the outcome is unknown",
    epochEnded: "no effect, because its epoch had ended",
    notDone: "not completed",
  },
  /** @param {string[]} added @param {string[]} removed */
  change: (added, removed) => [...added.map((node) => `add ${node}`), ...removed.map((node) => `remove ${node}`)].join(", ") || "keep the voters",
  /** @param {string[]} voters */
  votersAre: (voters) => `done; ${voters.length === 1 ? "the only voter is" : "the voters are"} ${joined(voters)}`,
  /** @param {string} reason */
  failed: (reason) => `failed, because ${reason}`,
  /** @param {string} value */
  valueRead: (value) => `the value is “${value}”`,
  instance: "Instance",
  instanceCurrent: "the current one",
  /** @param {string} number */
  instanceShown: (number) => `${number}, as on the ring`,
  instanceNew: "a new one",
  /** @param {string} number */
  instanceEarlier: (number) => `${number}, from before this run`,
  /** @param {string} number */
  inEarlier: (number) => `in the earlier instance ${number}`,
  what: "Fault",
  sides: "Select the nodes of one side, or drag a line across the ring.",
  /** @param {string[]} one @param {string[]} other */
  sidesAre: (one, other) => (one.length === 0 || other.length === 0 ? "Both sides need a node." : `${one.join(" ")} | ${other.join(" ")}`),
  markFirst: "Mark the nodes of one side first, with Shift and their numbers.",
  split: "Partition",
  ends: "Select the two nodes of the link.",
  /** @param {string[]} ends */
  endsAre: (ends) => (ends.length === 2 ? `${ends[0]} – ${ends[1]}` : "A link needs exactly two nodes."),
  cutAlready: "This link is already cut.",
  cutIt: "Cut the link",
  releaseOne: /** @param {string} name */ (name) => `Release ${name}`,
  releaseFirst: /** @param {string} name */ (name) => `Release the oldest of ${name}`,
  healOne: /** @param {string} name */ (name) => `Heal ${name}`,
  /** @param {number} count */
  earlier: (count) => `${words.counted(count, "earlier command")}`,
  pending: "pending…",
  /** @param {string} world @param {string} what */
  liveNow: (world, what) => `Commands act on ${world === "docker" ? "real containers" : "real processes"}, immediately: ${what}`,
  /** The confirmation prompt. @param {string} what @param {string} where */
  hits: (what, where) => `This will ${what} ${where}.`,
  /** @param {string} world @param {string[]} nodes */
  hitsWhere: (world, nodes) => (world === "docker" ? `(the container${nodes.length > 1 ? "s" : ""} of ${joined(nodes)})` : `(the process${nodes.length > 1 ? "es" : ""} of ${joined(nodes)})`),
  /** @param {number} at */
  forks: (at) => `You are at the earlier event ${at.toLocaleString("en")}: a command here starts a branch, and the current run is kept.`,
  goesOn: "The run is playing to its end, and a new command is applied there. Pause to give a command at an earlier event.",
  /** @param {number} at */
  inTurn: (at) => `You are at event ${at.toLocaleString("en")}, where your command takes effect. Another command here joins the same branch. Press Play to see the result.`,
  toEnd: "Go to the end",
  /** @param {string[]} rules */
  brokenHere: (rules) => `✗ Here ${joined(rules)} ${rules.length === 1 ? "is" : "are"} violated. The run continues.`,
  toVerdict: "Show the evidence",
};
