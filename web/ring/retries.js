// Folds a proposer's equal retries into one key moment, which playback passes over in one step.
// The first attempt keeps its own key moments.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Turn} from "./key_moments.js" */

/** @typedef {{count: number, end: number}} Retries `end`: the event of the last key moment that is folded */

/** Each failed attempt has one of these: a timeout, or in Multi-Paxos a Prepare. */
const COUNTED = new Set(["stuck", "prepare"]);
/** An attempt may also have these. */
const PARTS = new Set([...COUNTED, "quorum", "yield", "election", "leader_resigned", "retries"]);
/** A proposer may go on after its client's request has timed out. Any other key moment ends a series of retries. */
const REPLIES = new Set(["answered", "command_completed"]);

/**
 * If a turn repeats an earlier attempt, return the turn that stands for it and for the repeated turns directly
 * before it, and the index from which it replaces them. Otherwise return null.
 * @param {Timeline} timeline @param {Turn[]} turns the earlier turns @param {Turn} turn
 * @returns {{from: number, turn: Turn} | null}
 */
export function foldedRetry(timeline, turns, turn) {
  if (!COUNTED.has(turn.kind)) return null;
  // In Multi-Paxos, "propose" is the leader's Accept, and not a client's request.
  const isPart = (/** @type {Turn} */ { kind }) => PARTS.has(kind) || (kind === "propose" && timeline.multi !== null);
  const endsSeries = (/** @type {Turn} */ other) => other.say !== "" || !(isPart(other) || REPLIES.has(other.kind));
  const series = turns.slice(turns.findLastIndex(endsSeries) + 1);
  const isRepeat = (/** @type {Turn} */ later) =>
    isPart(later) && series.some((earlier) => earlier.at < later.at && areEqual(timeline, earlier, later));
  if (!isRepeat(turn)) return null;
  // Playback must not pass over its visit to another Multi-Paxos slot.
  const isInSameVisit = (/** @type {Turn} */ { at }) => (timeline.multi?.lastBeforeExit(at) ?? Infinity) >= turn.at;
  const folds = (/** @type {Turn} */ other) =>
    series.includes(other) && (other.kind === "retries" || isRepeat(other)) && isInSameVisit(other);
  const from = turns.findLastIndex((other) => !folds(other)) + 1;
  const folded = [...turns.slice(from), turn];
  const attempts = folded.filter(({ kind }) => kind === "retries" || COUNTED.has(kind));
  const count = attempts.reduce((sum, { retries }) => sum + (retries?.count ?? 1), 0);
  const nodes = [...new Set(attempts.flatMap(({ nodes, at }) => nodes ?? [timeline.nodeOf(at)]))];
  const retries = { count, end: turn.at };
  return { from, turn: { kind: "retries", at: folded[0].at, rest: turn.at, say: "", nodes, retries } };
}

/** @param {Timeline} timeline @param {Turn} one @param {Turn} other */
function areEqual(timeline, one, other) {
  const reasonOf = (/** @type {Turn} */ turn) => timeline.multi?.electionReasonAt(turn.at);
  const { value } = timeline.core.tables.lines.columns;
  return (
    one.kind === other.kind &&
    timeline.nodeOf(one.at) === timeline.nodeOf(other.at) &&
    timeline.instanceOf(one.at) === timeline.instanceOf(other.at) &&
    (one.kind !== "propose" || value[one.at] === value[other.at]) &&
    reasonOf(one) === reasonOf(other)
  );
}
