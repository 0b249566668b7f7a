// Finds the operations behind a violation of linearizability or of rule L3 (honest result).
// The verdict cites events. One event can hold many operations, so the verdict also names the command.
// The verdicts of release 0.3.0 name no command. Only for those, the verdict's text selects among the operations.

/** @import {Finding, MultiRun} from "../run.js" */
/** @import {Operation} from "./history.js" */

import { callLabel, shown } from "./labels.js";
import { compactText } from "./text.js";
import { operationWords as words } from "./words.js";

/** @typedef {{at: number, operations: Operation[], sentence: string, isStaleRead?: boolean}} Conflict `at` is the violation's position; the last operation has the wrong result */

const MAX_MARKED_COUNT = 8;
/** The most characters of a key or value in an explanation. */
const MAX_CHARS = 40;

/** @param {any} value @returns {any[]} */
const list = (value) => (Array.isArray(value) ? value : []);
/** Quote a key or value as the verdict does. @param {string | null} text */
const quoted = (text) => `'${text}'`;
/** Complete a sentence of the verdict, which may begin with a node's name. @param {string} text */
const asSentence = (text) => `${text.replace(/^[a-z](?!\d)/, (letter) => letter.toUpperCase())}.`;
/** @param {Operation} one @param {{session: string, number: number}} other */
const isSameCommand = (one, other) => one.session === compactText(String(other.session)) && one.number === other.number;
/** @param {Finding} finding */
const concernsClients = ({ entry, at }) => at >= 0 && (entry?.rule === "linearizable" || entry?.rule === "L3");

/** @type {WeakMap<Finding, Conflict | null>} */
const cache = new WeakMap();

/**
 * Return the conflict to show at a position: the latest one up to there.
 * @param {MultiRun} run @param {number} position @returns {Conflict | null}
 */
export function conflictAt(run, position) {
  const last = run.findings.findLast((one) => one.at <= position && concernsClients(one));
  if (last === undefined) return null;
  // If an answer violates both rules, linearizability says more about it.
  const finding = run.findings.find(({ at, entry }) => at === last.at && entry?.rule === "linearizable") ?? last;
  if (!cache.has(finding)) {
    const found = finding.entry.rule === "L3" ? wrongAnswer(run, finding) : notLinearizable(run, finding);
    cache.set(finding, found.operations.length === 0 ? null : { at: finding.at, ...found });
  }
  return cache.get(finding) ?? null;
}

/** Return the candidate with the highest score. @param {Operation[]} candidates @param {(operation: Operation) => boolean[]} tests @returns {Operation[]} it, or nothing */
function best(candidates, tests) {
  const scored = candidates.map((operation) => ({ operation, score: tests(operation).filter(Boolean).length }));
  return scored.sort((one, other) => other.score - one.score).slice(0, 1).map(({ operation }) => operation);
}

/** @param {MultiRun} run @param {Finding} finding */
function notLinearizable({ log, verdict }, { entry }) {
  const sentence = asSentence(String(entry.sentence));
  const conflict = list(verdict.conflicts).find((one) => one?.sentence === sentence && list(one.operations).some((cited) => list(cited?.lines).includes(entry.at)));
  const operations = list(conflict?.operations).slice(-MAX_MARKED_COUNT).flatMap((cited) => {
    const [positions, text] = [list(cited?.lines).map((id) => log.positionOf(id)).filter((at) => at >= 0), String(cited?.text)];
    const candidates = log.history.operations.filter(({ arrived, answered }) => positions.includes(arrived) || positions.includes(answered));
    /** @param {Operation} one */
    const byPosition = ({ arrived, answered }) => [positions.includes(arrived), positions.includes(answered), answered === positions.at(-1)];
    // A command that was retried has several operations.
    if (cited?.session !== undefined) return best(candidates.filter((one) => isSameCommand(one, cited)), byPosition);
    return best(candidates, (one) => [
      ...byPosition(one),
      one.key === conflict.key,
      text.startsWith(`the ${one.op}`),
      text.includes(` of ${quoted(one.value)}`),
      text.endsWith(one.seen === null ? " value" : `found ${quoted(one.seen)}`),
    ]);
  });
  const stale = staleRead(operations);
  return { operations: [...new Set(operations)], sentence: stale ?? sentence, isStaleRead: stale !== null };
}

/** Explain the most common conflict in simple terms, or return null for any other. @param {Operation[]} operations */
function staleRead(operations) {
  if (operations.length !== 3) return null;
  const [old, newer, read] = operations;
  const isWrite = (/** @type {Operation} */ one) => one.outcome === "ok" && one.status !== "mismatch";
  const isInOrder = old.end < newer.start && newer.end < read.start;
  const isStale = read.op === "get" && read.seen !== null && read.seen === old.value && newer.value !== old.value;
  return isInOrder && isStale && isWrite(old) && isWrite(newer) ? words.staleRead(shown(read.seen ?? "", MAX_CHARS), callLabel(newer, MAX_CHARS)) : null;
}

/** @param {MultiRun} run @param {Finding} finding */
function wrongAnswer({ log, verdict }, { entry, at }) {
  const text = String(entry.sentence);
  const all = log.history.operations;
  const named = list(verdict.wrong_answers).find((one) => one?.at === entry.at && one?.sentence === text);
  const candidates = all.filter(({ answered, end }) => answered === at || end === at);
  const [wrong] = named !== undefined ? candidates.filter((one) => isSameCommand(one, named)) : best(candidates, ({ op, key, value, session, number }) => [
    text.includes(`command ${number} `) && text.includes(`session ${quoted(session)}`),
    text.includes(`answered ${op} ${quoted(key)}`),
    text.includes(`answered ${op} ${quoted(key)} = ${quoted(value)}`),
  ]);
  if (wrong === undefined) return { operations: [], sentence: "" };
  const earlier = all.filter((one) => one.start < wrong.start && one.arrived >= 0 && one.number === wrong.number && one.session === wrong.session).slice(1 - MAX_MARKED_COUNT);
  const isLocalRead = !wrong.isProposed && (wrong.op === "get" || wrong.op === "range") && wrong.answered === at;
  // The text gives the node's result first, and the correct result last.
  const ranTwice = earlier.length > 0 && (named?.ran_twice ?? (text.endsWith(" repeat]") && !text.includes(" repeat] (")));
  const call = callLabel(wrong, MAX_CHARS);
  return { operations: [...earlier, wrong], sentence: isLocalRead ? words.localRead(wrong.node, call) : ranTwice ? words.ranTwice(wrong.node, call) : asSentence(text) };
}
