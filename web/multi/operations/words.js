// The texts of the clients' operations and of the store.

/** @import {Operation, Row} from "./history.js" */

import { shortText } from "../../log/values.js";
import { slotName } from "../slots.js";

const LABEL_CHARS = 14;
const count = (/** @type {number} */ number) => number.toLocaleString("en");
/** Shorten a key or value, and make an empty one visible. @param {string} text @param {number} most */
const shown = (text, most) => (text === "" ? '""' : shortText(text, most));

/** @param {Operation} operation @param {number} most characters of each key and value */
function call({ op, key, value }, most = LABEL_CHARS) {
  // etcd's clients send a zero byte for the lowest key.
  if (op === "range") return key === "\0" ? "range" : `range from ${shown(key, most)}`;
  if (op === "admit") return `admit a disk of ${shown(key, most)}`;
  return `${shortText(op)} ${shown(key, most)}${value === null ? "" : `=${shown(value, most)}`}`;
}

/** @param {Operation} operation @param {number} most characters of a value */
function result({ op, outcome, status, found, seen, keyCount }, most = LABEL_CHARS) {
  if (outcome === "pending") return "pending";
  if (outcome === "unknown") return "? unknown";
  if (outcome === "failed") return "failed";
  if (status === "mismatch") return "→ mismatch";
  if (op === "range") return `→ ${count(keyCount)} ${keyCount === 1 ? "key" : "keys"}`;
  if (op !== "get") return "→ OK";
  return `→ ${seen === null ? (found ? "found" : "not found") : shown(seen, most)}`;
}

/** @param {Row} row */
const client = ({ client: name, isAnonymous }) => (isAnonymous ? `external, ${name}` : name);

/** @param {Operation} operation */
function ending(operation) {
  const reason = operation.status === "" ? "" : ` (${operation.status.replaceAll("_", " ")})`;
  if (operation.outcome === "pending") return "No reply has arrived.";
  if (operation.outcome === "unknown") return `The outcome is unknown${reason}.${operation.op === "get" || operation.op === "range" ? "" : " The write may or may not take effect."}`;
  if (operation.outcome === "failed") return `It failed and had no effect${reason}.`;
  return `Reply: ${result(operation, Infinity).slice(2)}.`;
}

/** @param {Operation} operation */
function place({ slot, isProposed, answered }) {
  if (slot === 0 && answered < 0) return "It is in no slot.";
  if (answered < 0) return `It was proposed in slot ${slotName(slot)}.`;
  return isProposed ? `It is in slot ${slotName(slot)}.` : `The node answered from its store as of slot ${slotName(slot)}.`;
}

export const operationWords = {
  title: "Client operations",
  none: "No client has called an operation yet.",
  now: "now",
  previous: "Previous operation",
  next: "Next operation",
  legend: "A bar runs from call to reply, in the order of events. Striped: pending. Dashed: outcome unknown. Select a bar to go to its slot.",
  onlyConflict: "Only the conflicting operations",
  showConflict: "Show the operations",
  call,
  result,
  client,
  /** @param {string} node */
  at: (node) => `at ${node}`,
  /** @param {number} part @param {number} all */
  shownOf: (part, all) => (part === all ? count(all) : `${count(part)} of ${count(all)}`),
  /** Describe an operation in full. @param {Operation} operation @param {boolean} hasEnded whether to give its result */
  described(operation, hasEnded) {
    const who = operation.row.isAnonymous ? "An external client" : operation.row.client;
    const condition = operation.condition === null ? "" : ` if ${operation.condition}`;
    return `${who} calls ${call(operation, Infinity)}${condition} at ${operation.node}. ${hasEnded ? `${ending(operation)} ${place(operation)}` : "No reply has arrived yet."}`;
  },
  /** @param {string} letter */
  conflicting: (letter) => `Conflicting operation ${letter}.`,
  /** @param {string} text a sentence of the verdict, which may begin with a node's name */
  asSentence: (text) => `${text.replace(/^[a-z](?!\d)/, (letter) => letter.toUpperCase())}.`,
  /** @param {Operation} read @param {Operation} write */
  staleRead: (read, write) =>
    `Stale read: the get (C) returned ${shown(read.seen ?? "", 40)}, which A wrote. But ${call(write, 40)} (B) replaced that value, and was acknowledged before the get began.`,
  /** @param {Operation} read */
  localRead: (read) => `${read.node} answered ${call(read, 40)} from its own store. The read is in no slot, so ${read.node} cannot know that the result is up to date.`,
  /** @param {Operation} retry */
  ranTwice: (retry) => `The marked calls sent the same command, which must take effect only once. But ${retry.node} ran ${call(retry, 40)} again instead of returning its first result.`,

  store: "Store at",
  key: "Key",
  value: "Value",
  writtenIn: "Written in slot",
  unknownValue: "unknown",
  findKey: "Find a key",
  noMatch: "No key contains this text.",
  /** @param {string} node */
  nothingApplied: (node) => `${node} has not applied a slot in this log yet.`,
  /** @param {number} slot @param {number} keys */
  storeSize: (slot, keys) => (slot === 0 ? "Empty: no slot is applied" : `${count(keys)} ${keys === 1 ? "key" : "keys"} after slot ${slotName(slot)}`),
  /** @param {number} keys */
  moreKeys: (keys) => `${count(keys)} more not shown.`,
  partial: "The log does not show all earlier slots, so keys that they wrote are missing here.",
  computed: "Computed from the applied commands. L2 or L3 is violated, so the node's real store may differ.",
  /** @param {string} node @param {string[]} pairs @param {number} more */
  storeLine: (node, pairs, more) => `store at ${node}: ${pairs.length === 0 ? "empty" : pairs.join(", ")}${more > 0 ? ` +${count(more)}` : ""}`,
  /** @param {string} key @param {string | null} value */
  pair: (key, value) => `${shown(key, LABEL_CHARS)} = ${value === null ? "?" : shown(value, LABEL_CHARS)}`,
  /** @param {string} text */
  whole: (text) => shown(text, Infinity),
};
