// Folds a proposer's equal retries into one key moment, which playback passes over in one step.
// The first attempt keeps its own key moments. A retry counts from its Prepare, however it ends, so that the count
// agrees with the ballots on the ring.

/** @import {Core} from "../../log/core.js" */
/** @import {Timeline} from "../../log/timeline.js" */
/** @import {EventMoment, Repeats} from "./key_moment.js" */

import { remembering } from "../../log/lists.js";
import { pointsUpTo } from "../../log/timeline.js";

/** These show that an attempt has failed: a timeout, or in Multi-Paxos the next Prepare. */
const FAILURES = new Set(["stuck", "prepare"]);
/** An attempt may also have these. */
const PARTS = new Set([...FAILURES, "quorum", "adopt", "election", "leader_resigned", "retries"]);
/** A proposer may go on after its client's request has timed out. Any other key moment ends a series of retries. */
const REPLIES = new Set(["answered", "command_completed"]);

const indexOf = remembering((/** @type {Core} */ _core) => ({
  count: 0,
  /** The first Prepare of each ballot, except a proposer's first ballot in an instance. @type {{at: number}[]} */
  retries: [],
  /** The latest ballot, by instance and proposer. @type {Map<string, number>} */
  ballots: new Map(),
}));

/**
 * Return the events at which retries start, after one event and up to another.
 * @param {Timeline} timeline @param {number | null} instance null for all @param {number} after @param {number} end
 */
function retriesBetween(timeline, instance, after, end) {
  const { core } = timeline;
  const index = indexOf(core);
  for (; index.count < timeline.length; index.count += 1) {
    const at = index.count;
    if (core.eventAt(at) !== "prepare_sent" || !timeline.inRun[at]) continue;
    const proposer = `${timeline.instanceOf(at)} ${timeline.nodeOf(at)}`;
    const ballot = core.tables.flights.columns.ballot[timeline.flightAt[at]];
    if ((index.ballots.get(proposer) ?? ballot) !== ballot) index.retries.push({ at });
    index.ballots.set(proposer, ballot);
  }
  return index.retries
    .slice(pointsUpTo(index.retries, after), pointsUpTo(index.retries, end))
    .map(({ at }) => at)
    .filter((at) => instance === null || timeline.instanceOf(at) === instance);
}

/**
 * If a key moment repeats an earlier attempt, return one that covers it and the repeated ones directly before
 * it, and the index from which it replaces them. Otherwise return null.
 * @param {Timeline} timeline @param {number | null} instance null for all
 * @param {EventMoment[]} moments the earlier key moments @param {EventMoment} moment
 * @returns {{replacesFrom: number, moment: EventMoment} | null}
 */
export function foldedRetry(timeline, instance, moments, moment) {
  if (!FAILURES.has(moment.kind)) return null;
  // In Multi-Paxos, "propose" is the leader's Accept, and not a client's request.
  const isPart = (/** @type {EventMoment} */ { kind }) =>
    PARTS.has(kind) || (kind === "propose" && timeline.multi !== null);
  const endsSeries = (/** @type {EventMoment} */ other) =>
    other.stepText !== null || !(isPart(other) || REPLIES.has(other.kind));
  const series = moments.slice(moments.findLastIndex(endsSeries) + 1);
  const isRepeat = (/** @type {EventMoment} */ later) =>
    isPart(later) && series.some((earlier) => earlier.at < later.at && areEqual(timeline, earlier, later));
  if (!isRepeat(moment)) return null;
  // Playback must not pass over its visit to another Multi-Paxos slot.
  const isInSameVisit = (/** @type {EventMoment} */ { at }) =>
    (timeline.multi?.lastBeforeExit(at) ?? Infinity) >= moment.at;
  const folds = (/** @type {EventMoment} */ other) =>
    series.includes(other) && (other.kind === "retries" || isRepeat(other)) && isInSameVisit(other);
  const from = moments.findLastIndex((other) => !folds(other)) + 1;
  const first = moments[from] ?? moment;
  const countedUpTo = first.repeats?.end ?? moments[from - 1].repeats?.end ?? moments[from - 1].at;
  const starts = retriesBetween(timeline, instance, countedUpTo, moment.at);
  // The timeout of a retry that an earlier caption has counted is not another retry.
  if (starts.length === 0 && first.repeats === undefined) return null;
  return { replacesFrom: from, moment: extended(timeline, first, starts, moment.at) };
}

/**
 * Add to a key moment of equal retries those that start before the next one, but have not timed out.
 * Return any other key moment unchanged.
 * @param {Timeline} timeline @param {number | null} instance null for all @param {EventMoment} moment
 * @param {number} next the event of the next key moment
 */
export function withLastRetries(timeline, instance, moment, next) {
  // In Multi-Paxos, every Prepare is a key moment already.
  if (moment.kind !== "retries" || moment.repeats === undefined || timeline.multi !== null) return moment;
  const starts = retriesBetween(timeline, instance, moment.repeats.end, next - 1);
  if (starts.length === 0) return moment;
  const last = starts[starts.length - 1];
  let end = last;
  while (end + 1 < next && timeline.head[end + 1] === timeline.head[last]) end += 1;
  return extended(timeline, moment, starts, end);
}

/**
 * Return the key moment of equal retries that begins with `moment`, and also covers further retries up to an event.
 * @param {Timeline} timeline @param {EventMoment} moment @param {number[]} starts @param {number} end
 * @returns {EventMoment}
 */
function extended(timeline, { at, repeats: earlier, nodes: earlierNodes = [] }, starts, end) {
  /** @type {Repeats} */
  const repeats = {
    count: (earlier?.count ?? 0) + starts.length,
    first: earlier?.first ?? starts[0],
    last: starts.at(-1) ?? earlier?.last ?? at,
    end,
  };
  const nodes = [...new Set([...earlierNodes, ...starts.map((start) => timeline.nodeOf(start))])].sort();
  return { kind: "retries", at, stopAt: end, stepText: null, nodes, repeats };
}

/** @param {Timeline} timeline @param {EventMoment} one @param {EventMoment} other */
function areEqual(timeline, one, other) {
  const reasonOf = (/** @type {EventMoment} */ moment) => timeline.multi?.electionReasonAt(moment.at);
  const { value } = timeline.core.tables.lines.columns;
  return (
    one.kind === other.kind &&
    timeline.nodeOf(one.at) === timeline.nodeOf(other.at) &&
    timeline.instanceOf(one.at) === timeline.instanceOf(other.at) &&
    (one.kind !== "propose" || value[one.at] === value[other.at]) &&
    reasonOf(one) === reasonOf(other)
  );
}
