// The English of commands, but for that of each verb: paxos/scenario/verbs.py has it.

import { words } from "../words.js";

const { joined } = words;

export const command = {
  /** A unit moves from the label to the value. @param {string} label @param {string} value */
  setting: (label, value) => `${label.replace(" (ms)", "").toLowerCase()} to ${value}${label.endsWith("(ms)") ? " ms" : ""}`,
  toolbar: "Common commands",
  tools: /** @type {Record<string, string>} */ ({ propose: "Propose", kill: "Crash", start: "Recover", partition: "Partition", heal: "Heal" }),
  toolHints: /** @type {Record<string, string>} */ ({
    propose: "Send a client request to a node. Each request has a new value.",
    kill: "Kill a node. It loses its memory and keeps its disk.",
    start: "Start a crashed node again from its disk.",
    partition: "Split the network into two groups that cannot reach each other.",
    heal: "Remove every partition and other network fault.",
  }),
  toolPrompts: /** @type {Record<string, string>} */ ({ kill: "Crash which node?", start: "Start which node again?", partition: "Select one side:" }),
  /** @param {string} value */
  proposeAt: (value) => `Propose “${value}” at:`,
  apply: "Apply",
  dragHint: "Drag across the ring to make a partition. Click a node or a message for more commands.",
  clickHint: "Click a node for more commands.",
  title: "Do something",
  /** @param {string} node */
  titleTo: (node) => `Do something to ${node}`,
  chooseFirst: "Choose a node, and what can be done to it stands here.",
  chooseNode: "Choose a node, here or on the ring:",
  toCluster: "To the network",
  toAll: "To every node",
  configureHow: "What is left empty stays as it is.",
  more: "More…",
  rule: "Messages…",
  give: "Do it",
  leave: "Leave it",
  value: "Value",
  /** Offered in this order. The first six have a colour each. */
  sampleValues: "apple pear cherry lemon plum kiwi fig mango peach grape melon lime",
  /** @param {number} number */
  numberedValue: (number) => `value-${number}`,
  valueNeeded: "A value needs at least one letter or sign.",
  instance: "Instance",
  instanceCurrent: "the current one",
  instanceNew: "a new one",
  what: "What",
  sides: "Choose who stands on one side. Or drag a line across the ring.",
  /** @param {string[]} one @param {string[]} other */
  sidesAre: (one, other) => (one.length === 0 || other.length === 0 ? "Both sides need a node." : `${one.join(" ")} | ${other.join(" ")}`),
  markFirst: "Mark the nodes of one side first, with Shift and their numbers.",
  split: "Part them",
  ends: "Choose the two nodes at its ends.",
  /** @param {string[]} ends */
  endsAre: (ends) => (ends.length === 2 ? `${ends[0]} – ${ends[1]}` : "A cable has two ends."),
  cutIt: "Cut it",
  nothingInForce: "Nothing is in force.",
  releaseOne: /** @param {string} name */ (name) => `Release ${name}`,
  releaseFirst: /** @param {string} name */ (name) => `Let the first of ${name} go`,
  healOne: /** @param {string} name */ (name) => `Heal ${name}`,
  /** @param {number} count */
  earlier: (count) => `${words.counted(count, "earlier command")}`,
  pending: "under way…",
  /** @param {string} world @param {string} what */
  liveNow: (world, what) => `These act on ${world === "docker" ? "real containers" : "real processes"}, now: ${what}`,
  /** What is hit, before it is done. @param {string} what @param {string} where */
  hits: (what, where) => `This will ${what} ${where}.`,
  /** @param {string} world @param {string[]} nodes */
  hitsWhere: (world, nodes) => (world === "docker" ? `(the container${nodes.length > 1 ? "s" : ""} of ${joined(nodes)})` : `(the process${nodes.length > 1 ? "es" : ""} of ${joined(nodes)})`),
  /** @param {number} at */
  forks: (at) => `You look back at event ${at.toLocaleString("en")}: a command here starts a branch, and the run stays beside it.`,
  goesOn: "The run plays on to its end, and what you command now is given there. Pause it to command something in between.",
  /** @param {number} at */
  inTurn: (at) => `You stand at event ${at.toLocaleString("en")}, where your command shows: a further one here belongs to the same branch. Play on to see what comes of it.`,
  toEnd: "Go to the end",
  /** @param {string[]} rules */
  brokenHere: (rules) => `✗ Here ${joined(rules)} ${rules.length === 1 ? "is" : "are"} broken. The run goes on all the same.`,
  toVerdict: "See what proves it",
};
