// The events that prove a violation. They have the same numbers in every view, and keep them while
// the user steps through them.

/** @import {App} from "../state/app.js" */
/** @import {Choice, Timeline} from "../log/timeline.js" */
/** @import {Violation} from "../log/verdict.js" */

import { compareBallots, compareNodes, sameValue } from "../log/lines.js";
import { shortText } from "../log/values.js";
import { proofOf } from "../log/verdict.js";
import { ring as texts } from "./ring_words.js";

/** @typedef {{at: number, choice?: Choice, text?: string}} Evidence `choice`: the event completes this majority; `text`: replaces the event's own sentence */

/** The violation at the cursor, or the one whose proof the user is stepping through. @param {Pick<App, "timeline" | "cursor" | "proof">} app @returns {Violation | null} */
export function violationAt({ timeline, cursor, proof }) {
  if (timeline === null) return null;
  const all = timeline.verdict?.violations ?? [];
  // An event in a proof may be a violation of its own; the proof that the user is reading stays.
  return all.find((one) => one.at === proof && provedBy(timeline, one).some(({ at }) => at === cursor)) ?? all.find((one) => one.at === cursor) ?? null;
}

/** @type {WeakMap<Violation, Evidence[]>} */
const cache = new WeakMap();

/** The events in this log that prove a violation. @param {Timeline} timeline @param {Violation} violation @returns {Evidence[]} */
export function provedBy(timeline, violation) {
  const evidence = cache.get(violation) ?? twoChoices(timeline, violation) ?? proofOf(violation).filter(({ at }) => at >= 0);
  cache.set(violation, evidence);
  return evidence;
}

/**
 * Prove that two values are chosen by both majorities and the mistake that allowed the second one.
 * The checker's own first two events are the two acceptances of one acceptor, which are legal.
 * @param {Timeline} timeline @param {Violation} violation @returns {Evidence[] | null} null for any other violation
 */
function twoChoices(timeline, violation) {
  if (violation.rule !== "agreement") return null;
  const [first, ...later] = timeline.chosen.filter(({ instance, at }) => instance === violation.instance && at <= violation.at);
  const second = later.find(({ value }) => !sameValue(value, first.value));
  if (second === undefined) return null;
  const earlier = (timeline.verdict?.violations ?? []).filter(({ instance, at }) => instance === violation.instance && at >= 0 && at < second.at);
  const ballot = compareBallots(first.ballot, second.ballot) > 0 ? first.ballot : second.ballot;
  // If the proposer followed its rule, the fault is an acceptor's or a disk's.
  const cause = earlier.find(({ request, at }) => request !== null && timeline.line(at).ballot === ballot) ?? earlier[0];
  const choices = [first, second].map((choice) => ({ at: choice.at, choice, text: texts.choice(shortText(choice.value), choice.acceptors.toSorted(compareNodes), choice.ballot, timeline.quorums !== null) }));
  return [...choices, ...(cause === undefined || cause.at === first.at ? [] : [{ at: cause.at }])].sort((one, other) => one.at - other.at);
}

/** The number of each event in the current proof, by the event's index. @param {Pick<App, "timeline" | "cursor" | "proof">} app @returns {Map<number, number>} */
export function pinsOf(app) {
  const violation = violationAt(app);
  return new Map(violation === null || app.timeline === null ? [] : provedBy(app.timeline, violation).map(({ at }, index) => [at, index + 1]));
}
