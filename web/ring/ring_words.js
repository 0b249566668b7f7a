// The English on the ring.

/** @import {Flight} from "../log/timeline.js" */
/** @import {NodeView} from "../log/types.d.ts" */
/** @import {Tally} from "./scene.js" */

import { words } from "../words.js";

/** @param {string[]} nodes */
const list = (nodes) => nodes.join(", ");
/** @param {number} ms */
const duration = (ms) => (ms < 1000 ? `${Math.round(ms)} ms` : `${Number((ms / 1000).toFixed(1))} s`);

export const ring = {
  // Instances
  /** @param {number} number */
  instance: (number) => `Instance ${number}`,
  earlier: "from before this run",
  nothingChosen: "nothing chosen yet",
  /** @param {string} node */
  decidesAlone: (node) => `${node} decides alone`,
  chosen: "chosen:",
  and: "and",
  /** @param {string[]} acceptors @param {string} ballot */
  chosenBy: (acceptors, ballot) =>
    `by ${acceptors.length > 3 ? `${acceptors.length} acceptors` : list(acceptors)} at ${ballot}`,
  twoChosen: "agreement is violated",
  bothChosen: "violation: both chosen",
  /** @param {number} number */
  instanceChose: (number) => `instance ${number} chose`,
  /** @param {number} count */
  moreChosen: (count) => `and ${count.toLocaleString("en")} more`,

  // Nodes
  promised: "promised",
  accepted: "accepted",
  nothingPromised: "no promise",
  nothingAccepted: "nothing accepted",
  /** For a node that is too small for the words above. */
  short: { promised: "prom.", accepted: "acc.", nothingAccepted: "none acc." },
  spare: "spare",
  /** A node's own list of voters, from the longest wording to the shortest. @param {string[]} voters */
  ownList: (voters) => [`list: ${voters.join(" ")}`, `lists ${voters.length} voters`],
  guest: "external",
  /** Describe a node's fault, or return null if it has none. @param {Partial<NodeView>} [node] */
  condition({ status, ended_by, change } = {}) {
    if (change !== undefined) return `${words.changes[change]}…`;
    if (status === "down") return ended_by === "stop" ? "stopped" : "crashed";
    return status === "paused" ? "paused" : null;
  },
  /** Below a durable vote, the tag must name the record that it means. @param {"vote" | "promise" | null} record */
  notOnDisk: (record) => (record === null ? "not on disk yet" : `new ${record} not on disk`),
  /** The same, for a small node. @param {"vote" | "promise" | null} record */
  unsynced: (record) => (record === null ? "unsynced" : `unsynced ${record}`),
  /** @param {string} value */
  learned: (value) => `learned ${value}`,

  // Proposers
  /** @param {string} value */
  proposer: (value) => `proposer: ${value}`,
  /** @param {string} kind of the replies @param {string} ballot */
  replies: (kind, ballot) => (kind === "promise" ? `Promises for ${ballot}` : `Accepted replies, ${ballot}`),
  /** @param {number} have @param {number} need */
  replyCount: (have, need) => `${have} received, ${need} needed`,
  /** @param {string} timer @param {number} ms the time that is left */
  timer: (timer, ms) => `${timer === "retry" ? "back-off" : "phase timeout"}: ${duration(ms)}`,

  // Clients
  /** @param {number} count the other clients that wait at the same node */
  client: (count) => (count === 0 ? "client" : `client (${count} more waiting)`),
  /** @param {string} text */
  request: (text) => `request: ${text}`,
  /** @param {string} text */
  reply: (text) => `reply: ${text}`,
  outcomes: { waiting: "waiting…", failed: "failed", unknown: "outcome unknown", lost: "no reply" },

  // Messages
  /** @param {Pick<Flight, "kind" | "carrier">} flight @param {string[]} fields @returns {[string, string]} the name and the arguments */
  message: (flight, fields) => [words.messageName(flight), fields.length === 0 ? "" : `(${list(fields)})`],
  /** @param {string} ballot @param {string} value */
  reports: (ballot, value) => `reports (${ballot}, ${value})`,
  /** @param {string} ballot */
  hasPromised: (ballot) => `promised ${ballot}`,
  /** The sandbox uses the name of its fault. Captions of recorded runs describe a slow network. @param {string} mode */
  held: (mode) => (mode === "sandbox" ? "held" : "delayed"),
  /** @param {number} count @param {string} held */
  newestOf: (count, held) => `newest of ${count.toLocaleString("en")} ${held}`,
  waitsForLink: "delayed by the partition",
  outlastsCut: "sent during the partition",
  stale: "stale ballot",
  /** @param {string} held */
  staleAnd: (held) => `stale, ${held}`,
  /** @param {Flight} flight @param {string} text of its label @param {string} held */
  messageLabel: (flight, text, held) =>
    `${words.messageTitle(words.messageName(flight), flight.source, flight.to)}: ${text}${held ? `, ${held}` : ""}`,
  /** State totals, so that the corner agrees with the labels. @param {Tally} tally @param {string} held */
  collapsed({ heldCount, heldDrawnCount, heldCollapsedCount, flyingDrawnCount, flyingCollapsedCount, scope }, held) {
    const more = flyingDrawnCount > 0 ? "more " : "";
    if (heldCollapsedCount === 0) return `${words.counted(flyingCollapsedCount, `${more}message`)} in flight`;
    const total =
      scope === null
        ? `${words.counted(heldCount, "message")} ${held}`
        : `${heldCount.toLocaleString("en")} ${held} in this ${scope}`;
    const drawn = heldDrawnCount > 0 ? ` (${heldDrawnCount} drawn)` : "";
    return `${total}${drawn}${flyingCollapsedCount > 0 ? `, ${flyingCollapsedCount} ${more}in flight` : ""}`;
  },
  /** @param {number} count */
  collapse: (count) => `hide ${words.counted(count, "message")}`,
  collapsedHow: "Show or hide the messages that the caption does not mention",

  // Partitions
  partition: "partition",
  linksCut: "links cut",
  /** @param {"cutting" | "healing"} change @param {boolean} isPartition */
  changing: (change, isPartition) =>
    `${isPartition ? words.changes[change] : change === "cutting" ? "cutting links" : "links healing"}…`,
  oneByOne: { cutting: "links are cut one by one", healing: "links return one by one" },
  /** @param {string[][]} sides */
  sides: (sides) => sides.map((side) => side.join(" ")).join(" | "),
  /** @param {string[]} from @param {string[]} to @param {boolean} both whether both directions are cut */
  cannotReach: (from, to, both) => `${list(from)} cannot ${both ? "reach" : "send to"} ${list(to)}`,
  heal: "Heal the network",

  // Majorities and proofs
  /** @param {string[]} nodes @param {boolean} isMajority */
  group: (nodes, isMajority) => `${isMajority ? "majority" : "no majority:"} ${list(nodes)}`,
  inBoth: "in both",
  /** @param {string} value @param {string} ballot */
  chosenAt: (value, ballot) => `${value} chosen at ${ballot}`,
  /** @param {string} value @param {string[]} acceptors @param {string} ballot @param {boolean} hasSizes */
  choice: (value, acceptors, ballot, hasSizes) =>
    `${value} is chosen: the ${hasSizes ? "phase 2 quorum" : "majority"} ${list(acceptors)} accepted it at ballot ${ballot}.`,
  /** @param {string} node */
  restarts: (node) => `${node} crashes and restarts.`,
  /** @param {string} node @param {string} ballot */
  losesPromise: (node, ballot) => `${node} crashes, and restarts without its promise of ${ballot}.`,
  /** @param {string} node @param {string} ballot */
  losesVote: (node, ballot) => `${node} crashes, and restarts without the value that it accepted at ${ballot}.`,
  received: "received",
  sentAgain: "sent again",
  /** @param {string} ballot @param {string} value */
  hasAccepted: (ballot, value) => `accepted ${ballot} ${value}`,
  /** @param {string} value */
  replied: (value) => `to client: ${value}`,

  legend: /** @type {[string, string][]} */ ([
    ["Prepare(1.n5)", "a message with its ballot and value; a broadcast has one label and one arrow per receiver"],
    ["dot on an arrow", "one message; click it to select it"],
    ["reports (1.n1, apple)", "the highest proposal that the sender of a Promise has accepted"],
    ["stale ballot", "a receiver has already promised a higher ballot"],
    ["delayed or held, dashed arrow", "the network is holding the message back"],
    ["newest of 60 held", "retries have sent this kind of message again and again; only the newest are drawn"],
    ["7 messages delayed (3 drawn)", "the ring draws the messages that the caption mentions; click to show all"],
    ["promised, accepted", "the acceptor's state; dashed while it is not on disk yet"],
    ["prom., acc., none acc.", "on a small node: promised, accepted, nothing accepted"],
    ["learned", "this node knows which value is chosen"],
    ["client", "the latest request to a node, and the reply: the chosen value, or a command's result"],
    ["waiting…, no reply", "the client has no reply yet, or will get none, for example because its node crashed"],
    ["proposer", "this node is handling a client request"],
    ["● ● ○", "the replies that a proposer has received, out of the majority that it needs"],
    ["arc around a node", "the time left on the proposer's phase timeout or back-off"],
    ["crashed, paused", "the node is not running; it keeps what is on its disk"],
    ["spare", "the node cannot vote in the slot shown; it still learns the slot's value"],
    ["faded node", "the caption does not mention this node"],
    ["partition, links cut", "no message passes; in your own cluster, click the label to heal the network"],
    ["dotted line or tag", "on real nodes, a fault is starting or ending, so messages may pass"],
    ["red ✕", "a lost message"],
    ["red 1, 2", "the events that prove a violation"],
  ]),
};
