// Merges the candidates that belong together into one key moment, so that each press of Next shows something new.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {EventMoment} from "./key_moment.js" */

import { NEARBY_EVENT_COUNT, lastEventOf, nodesOf, priorityOf } from "./key_moment.js";
import { withFoldedRejections } from "./refusals.js";
import { foldedRetry, withLastRetries } from "./retries.js";

/** These kinds take the text of a scenario's step directly before them. Before any other, a step stays separate. */
const ANNOUNCED_KINDS = new Set([
  "propose",
  "kill",
  "restart",
  "pause",
  "resume",
  "partition",
  "heal",
  "changing",
  "disk",
  "all_learned",
]);
const NODE_FAULTS = new Set(["kill", "restart", "pause", "resume"]);
const LINK_FAULTS = new Set(["partition", "heal"]);
const LEARNING_KINDS = new Set(["learned", "all_learned"]);
/** A proposal ends with one of these. */
const RESULT_KINDS = new Set(["all_learned", "answered"]);

/**
 * Return the earlier key moments, followed by the merged candidates.
 * @param {Timeline} timeline @param {number | null} instance null for all instances
 * @param {EventMoment[]} earlier @param {EventMoment[]} candidates in order @returns {EventMoment[]}
 */
export function merged(timeline, instance, earlier, candidates) {
  const moments = [...earlier];
  for (const candidate of withFoldedRejections(timeline, candidates)) append(timeline, instance, moments, candidate);
  const last = moments.pop();
  if (last !== undefined) moments.push(withLastRetries(timeline, instance, last, timeline.length));
  return moments;
}

/**
 * Add a candidate to the key moments, or merge it into the last of them, or drop it.
 * @param {Timeline} timeline @param {number | null} instance
 * @param {EventMoment[]} moments @param {EventMoment} candidate
 */
function append(timeline, instance, moments, candidate) {
  const last = moments.at(-1);
  if (last === undefined) {
    moments.push(candidate);
    return;
  }
  const retry = foldedRetry(timeline, instance, moments, candidate);
  if (retry !== null) {
    moments.length = retry.replacesFrom;
    moments.push(retry.moment);
    return;
  }
  if (interruptsLaterInstance(timeline, last, candidate)) return;
  const previous = withLastRetries(timeline, instance, last, candidate.at);
  const both = asOne(timeline, previous, candidate);
  moments[moments.length - 1] = both ?? previous;
  if (both === null) moments.push(candidate);
}

/**
 * Return the key moment that replaces two consecutive ones, or null if they stay separate.
 * @param {Timeline} timeline @param {EventMoment} previous @param {EventMoment} next @returns {EventMoment | null}
 */
function asOne(timeline, previous, next) {
  if (announces(timeline, previous, next)) return { ...next, stepText: previous.stepText };
  if (previous.at === next.at) {
    if (priorityOf(previous) > priorityOf(next)) return previous;
    return { ...next, stepText: next.stepText ?? previous.stepText };
  }
  if (isLateEndOfHealing(timeline, previous, next)) return { ...previous, stopAt: next.at };
  // Playback stops after the reply, so that the ring shows it.
  if (isExpectedReply(timeline, previous, next)) return { ...previous, stopAt: Math.max(previous.stopAt, next.at) };
  if (isSameFault(timeline, previous, next)) {
    const nodes = [...nodesOf(timeline, previous), ...nodesOf(timeline, next)];
    return { ...previous, stopAt: next.at, lastFaultAt: next.at, nodes };
  }
  return null;
}

/**
 * Return whether `next` only says that the last node has learned, while a later instance is being decided.
 * @param {Timeline} timeline @param {EventMoment} previous @param {EventMoment} next
 */
function interruptsLaterInstance(timeline, previous, next) {
  if (next.kind !== "all_learned" || RESULT_KINDS.has(previous.kind)) return false;
  return timeline.instanceOf(previous.at) > timeline.instanceOf(next.at);
}

/**
 * Return whether `previous` is a scenario's step whose text can serve as the caption of `next`.
 * @param {Timeline} timeline @param {EventMoment} previous @param {EventMoment} next
 */
function announces(timeline, previous, next) {
  if (previous.kind !== "step" || !ANNOUNCED_KINDS.has(next.kind)) return false;
  // In a Multi-Paxos sandbox, a step only switches between manual and automatic delivery.
  if (timeline.multi && timeline.run?.scenario === "sandbox") return false;
  // The text of a `stop` step describes the state before the next action.
  if (timeline.line(previous.at).stop) return false;
  if (next.kind !== "propose" || !hasRealNodes(timeline)) return true;
  // A real node may receive a background request only after the next step has begun.
  const sentAt = timeline.causeOf(next.at);
  return sentAt === null || sentAt >= previous.at;
}

/**
 * Return whether `next` only completes a healing whose result is already shown. Real nodes use the
 * first links that return, so they can finish before the last link is back.
 * @param {Timeline} timeline @param {EventMoment} previous @param {EventMoment} next
 */
function isLateEndOfHealing({ faults }, previous, next) {
  if (faults === null || !RESULT_KINDS.has(previous.kind)) return false;
  if (next.kind !== "heal") return next.kind === "delayed";
  return faults.phases.faults.some(
    ({ effect, until, end }) =>
      effect === "cut" && faults.cursorOf(until) <= previous.at && next.at <= faults.cursorOf(end),
  );
}

/**
 * Return whether `next` is the reply that a node sends right after it has learned its client's value.
 * A reply with another client's value is a key moment of its own.
 * @param {Timeline} timeline @param {EventMoment} previous @param {EventMoment} next
 */
function isExpectedReply(timeline, previous, next) {
  return (
    next.kind === "answered" &&
    next.isOwnValue === true &&
    LEARNING_KINDS.has(previous.kind) &&
    timeline.nodeOf(previous.at) === timeline.nodeOf(next.at) &&
    next.at - previous.at < NEARBY_EVENT_COUNT
  );
}

/**
 * Return whether `next` is the same fault at another node or link.
 * @param {Timeline} timeline @param {EventMoment} previous @param {EventMoment} next
 */
function isSameFault(timeline, previous, next) {
  // A partition of real nodes that was made from outside the lab is logged link by link.
  const isLoggedInParts = NODE_FAULTS.has(next.kind) || (LINK_FAULTS.has(next.kind) && hasRealNodes(timeline));
  return isLoggedInParts && next.kind === previous.kind && next.at - lastEventOf(previous) < NEARBY_EVENT_COUNT;
}

/** @param {Timeline} timeline */
function hasRealNodes({ faults }) {
  return faults !== null;
}
