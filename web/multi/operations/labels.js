// Describes an operation: briefly on its bar, and in full sentences.

/** @import {Operation, Row} from "./history.js" */

import { READS } from "../../log/commands.js";
import { shortText } from "../../log/values.js";
import { slotName } from "../../log/slots.js";
import { operationWords as words } from "./words.js";

const LABEL_CHARS = 14;

/** Shorten a key or value, and make an empty one visible. @param {string} text @param {number} [most] characters */
export const shown = (text, most = LABEL_CHARS) => (text === "" ? '""' : shortText(text, most));

/** @param {Row} row */
export const clientLabel = ({ client, isAnonymous }) => (isAnonymous ? words.externalRow(client) : client);

/** @param {Operation} operation @param {number} [most] characters of each key and value */
export function callLabel({ op, key, value, texts }, most) {
  if (texts !== null) return most === Infinity ? texts.full : texts.brief;
  // etcd's clients send a zero byte for the lowest key.
  if (op === "range") return key === "\0" ? words.wholeRange : words.rangeFrom(shown(key, most));
  if (op === "admit") return words.admit(shown(key, most));
  return `${shortText(op)} ${shown(key, most)}${value === null ? "" : `=${shown(value, most)}`}`;
}

/** @param {Operation} operation */
export const resultLabel = (operation) =>
  operation.outcome === "ok" ? `→ ${replyLabel(operation)}` : words.outcomes[operation.outcome];

/** Describe an operation in full. @param {Operation} operation @param {boolean} hasEnded whether to give its result */
export function described(operation, hasEnded) {
  const { row, condition, node } = operation;
  const call = words.calls(
    row.isAnonymous ? words.externalClient : row.client,
    callLabel(operation, Infinity),
    condition,
    node,
  );
  return hasEnded ? `${call} ${ending(operation)} ${place(operation)}` : `${call} ${words.waits}`;
}

/** Describe a node's answer by its operation, which the event itself does not name. @param {Operation} operation */
export const answerText = (operation) => words.answers(operation.node, callLabel(operation), replyLabel(operation));

/** @param {Operation} operation @param {number} [most] characters of a value */
export function replyLabel({ op, status, found, seen, keyCount, texts, answered }, most) {
  if (status === "mismatch") return texts === null ? words.replies.mismatch : words.replies.comparison;
  if (op === "grant" && seen !== null) return words.granted(seen);
  // Only the node's event has the counts.
  if (op === "query" && answered >= 0) return words.keys(keyCount);
  if (op === "leases" && answered >= 0) return words.leases(keyCount);
  if (op === "range") return words.keys(keyCount);
  if (op !== "get") return words.replies.ok;
  if (seen !== null) return shown(seen, most);
  return found ? words.replies.found : words.replies.missing;
}

/** @param {Operation} operation */
function ending(operation) {
  const { op, outcome, status } = operation;
  const reason = status === "" ? "" : ` (${status.replaceAll("_", " ")})`;
  if (outcome === "pending") return words.waits;
  if (outcome === "unknown") return words.unknown(reason, !READS.has(op));
  return outcome === "failed" ? words.failed(reason) : words.replied(replyLabel(operation, Infinity));
}

/** @param {Operation} operation */
function place({ slot, isProposed, answered }) {
  if (answered < 0) return slot === 0 ? words.inNoSlot : words.proposedIn(slotName(slot));
  return isProposed ? words.inSlot(slotName(slot)) : words.answeredAsOf(slotName(slot));
}
