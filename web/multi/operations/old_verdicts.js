// Conflicts in the verdicts of release 0.3.0. These name no command and no kind of violation, so their
// texts select among the operations, and the web UI words the common cases itself.

/** @import {MultiLog} from "../log.js" */
/** @import {Finding} from "../run.js" */
/** @import {Operation} from "./history.js" */

import { callLabel, shown } from "./labels.js";
import { operationWords as words } from "./words.js";

/** The most characters of a key or value in an explanation. */
const MAX_CHARS = 40;

/** Quote a key or value as the verdict does. @param {string | null} text */
const quoted = (text) => `'${text}'`;

/**
 * Return the candidate with the highest score.
 * @param {Operation[]} candidates
 * @param {(operation: Operation) => boolean[]} tests
 * @returns {Operation[]} it, or nothing
 */
function best(candidates, tests) {
  const scored = candidates.map((operation) => ({ operation, score: tests(operation).filter(Boolean).length }));
  return scored
    .sort((one, other) => other.score - one.score)
    .slice(0, 1)
    .map(({ operation }) => operation);
}

/**
 * Find the operations of a violation of linearizability.
 * @param {MultiLog} log @param {any} key @param {any[]} cited @param {string} sentence the verdict's
 */
export function guessConflict(log, key, cited, sentence) {
  const operations = cited.flatMap((entry) => {
    const positions = (Array.isArray(entry?.lines) ? entry.lines : [])
      .map((/** @type {any} */ id) => log.positionOf(id))
      .filter((/** @type {number} */ at) => at >= 0);
    const text = String(entry?.text);
    const candidates = log.history.operations.filter(
      ({ arrived, answered }) => positions.includes(arrived) || positions.includes(answered),
    );
    return best(candidates, (one) => [
      positions.includes(one.arrived),
      positions.includes(one.answered),
      one.answered === positions.at(-1),
      one.key === key,
      text.startsWith(`the ${one.op}`),
      text.includes(` of ${quoted(one.value)}`),
      text.endsWith(one.seen === null ? " value" : `found ${quoted(one.seen)}`),
    ]);
  });
  return { operations: [...new Set(operations)], sentence: staleRead(operations) ?? sentence };
}

/** Explain the most common conflict in simple terms, or return null for any other. @param {Operation[]} operations */
function staleRead(operations) {
  if (operations.length !== 3) return null;
  const [old, newer, read] = operations;
  const isWrite = (/** @type {Operation} */ one) => one.outcome === "ok" && one.status !== "mismatch";
  const isInOrder = old.end < newer.start && newer.end < read.start;
  const isStale = read.op === "get" && read.seen !== null && read.seen === old.value && newer.value !== old.value;
  return isInOrder && isStale && isWrite(old) && isWrite(newer)
    ? words.staleRead(shown(read.seen ?? "", MAX_CHARS), callLabel(newer, MAX_CHARS))
    : null;
}

/**
 * Find the operations of a violation of L3.
 * @param {Finding} finding @param {Operation[]} candidates those that its event answers
 * @param {(wrong: Operation) => Operation[]} withEarlierCalls @param {string} sentence the verdict's
 */
export function guessWrongAnswer({ entry, at }, candidates, withEarlierCalls, sentence) {
  const text = String(entry.sentence);
  const [wrong] = best(candidates, ({ op, key, value, session, number }) => [
    text.includes(`command ${number} `) && text.includes(`session ${quoted(session)}`),
    text.includes(`answered ${op} ${quoted(key)}`),
    text.includes(`answered ${op} ${quoted(key)} = ${quoted(value)}`),
  ]);
  if (wrong === undefined) return { operations: [], sentence };
  const operations = withEarlierCalls(wrong);
  const isLocalRead = !wrong.isProposed && (wrong.op === "get" || wrong.op === "range") && wrong.answered === at;
  // The text gives the node's result first, and the correct result last.
  const ranTwice = operations.length > 1 && text.endsWith(" repeat]") && !text.includes(" repeat] (");
  const call = callLabel(wrong, MAX_CHARS);
  return {
    operations,
    sentence: isLocalRead ? words.localRead(wrong.node, call) : ranTwice ? words.ranTwice(wrong.node, call) : sentence,
  };
}
