// Finds the operations behind a violation of linearizability or of rule L3 (honest result).
// The verdict cites events. One event can hold many operations, so the verdict also names the command.

/** @import {Finding, MultiRun} from "../run.js" */
/** @import {Operation} from "./history.js" */

import { guessConflict, guessWrongAnswer } from "./old_verdicts.js";
import { compactText } from "./text.js";

/**
 * @typedef {object} Conflict
 * @property {number} at the violation's position
 * @property {Operation[]} operations the last one has the wrong result
 * @property {string} sentence
 * @property {number} [missingCount] the number of cited operations that are not in this log
 */

const MAX_MARKED_COUNT = 8;

/** @param {any} value @returns {any[]} */
const list = (value) => (Array.isArray(value) ? value : []);
/** Complete a sentence of the verdict, which may begin with a node's name. @param {Finding} finding */
const sentenceOf = ({ entry }) =>
  `${String(entry.sentence).replace(/^[a-z](?!\d)/, (letter) => letter.toUpperCase())}.`;
/** @param {Operation} one @param {any} other */
const isSameCommand = (one, other) =>
  one.number === other?.number && one.session === compactText(String(other.session));
/** @param {MultiRun["log"]} log */
const allOf = ({ history }) => history.operations.concat(history.upkeep);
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
  const here = run.findings.filter((one) => one.at === last.at && concernsClients(one));
  // If an answer violates both rules, linearizability says more about it, unless the headline is about L3.
  const finding =
    here.find((one) => one === run.main) ?? here.find(({ entry }) => entry.rule === "linearizable") ?? last;
  if (!cache.has(finding)) {
    const found = finding.entry.rule === "L3" ? wrongAnswer(run, finding) : notLinearizable(run, finding);
    cache.set(finding, found.operations.length === 0 ? null : { at: finding.at, ...found });
  }
  return cache.get(finding) ?? null;
}

/**
 * Return the verdict's entry in `conflicts` for a violation, if it has one.
 * @param {MultiRun} run @param {Finding} finding @returns {{key: any, cited: any[]}}
 */
export function citedBy({ verdict }, finding) {
  const isOwn = (/** @type {any} */ one) =>
    one?.sentence === sentenceOf(finding) &&
    list(one.operations).some((cited) => list(cited?.lines).includes(finding.entry.at));
  const conflict = finding.entry?.rule === "linearizable" ? list(verdict.conflicts).find(isOwn) : undefined;
  return { key: conflict?.key, cited: list(conflict?.operations).slice(-MAX_MARKED_COUNT) };
}

/** @param {MultiRun} run @param {Finding} finding */
function notLinearizable(run, finding) {
  const { log } = run;
  const { key, cited } = citedBy(run, finding);
  const sentence = sentenceOf(finding);
  if (run.headline === "") return guessConflict(log, key, cited, sentence);
  const found = cited.flatMap((one) => {
    const positions = list(one?.lines)
      .map((id) => log.positionOf(id))
      .filter((at) => at >= 0);
    const named = allOf(log).filter((operation) => isSameCommand(operation, one));
    // A command that was retried has several operations.
    return (
      named.findLast(({ answered }) => positions.includes(answered)) ??
      named.find(({ arrived }) => positions.includes(arrived)) ??
      []
    );
  });
  return { operations: [...new Set(found)], sentence, missingCount: cited.length - found.length };
}

/** @param {MultiRun} run @param {Finding} finding */
function wrongAnswer({ log, verdict, headline }, finding) {
  const { entry, at, evidence } = finding;
  const all = allOf(log);
  const candidates = all.filter(({ answered, end }) => answered === at || end === at);
  const withEarlierCalls = (/** @type {Operation} */ wrong) => [
    ...all
      .filter(
        (one) =>
          one.start < wrong.start && one.arrived >= 0 && one.number === wrong.number && one.session === wrong.session,
      )
      .slice(1 - MAX_MARKED_COUNT),
    wrong,
  ];
  const sentence = sentenceOf(finding);
  if (headline === "") return guessWrongAnswer(finding, candidates, withEarlierCalls, sentence);
  const named = list(verdict.wrong_answers).find((one) => one?.at === entry.at && one?.sentence === entry.sentence);
  const matches = candidates.filter((one) =>
    named === undefined ? evidence.includes(one.arrived) : isSameCommand(one, named),
  );
  const isCertain = named === undefined ? matches.length === 1 : matches.length > 0;
  return { operations: isCertain ? withEarlierCalls(matches[0]) : [], sentence };
}
