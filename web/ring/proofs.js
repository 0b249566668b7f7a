// The events that prove a violation. They have the same numbers in every view, and keep them while
// the user steps through them.

/** @import {App} from "../state/app.js" */
/** @import {Choice, Timeline} from "../log/timeline.js" */
/** @import {Violation} from "../log/verdict.js" */

import { compareBallots, compareNodes, sameValue } from "../log/lines.js";
import { shortText } from "../log/values.js";
import { proofOf } from "../log/verdict.js";
import { forgetting } from "./forgetting.js";
import { ring as texts } from "./ring_words.js";

/** @typedef {{at: number, choice?: Choice, text?: string, isLegal?: boolean}} Evidence `choice`: the event completes this majority; `text`: replaces the event's own sentence; `isLegal`: the event is needed for the harm, but is not the mistake */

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
  const evidence = cache.get(violation) ?? twoChoices(timeline, violation) ?? forgetting(timeline, violation) ?? proofOf(violation).filter(({ at }) => at >= 0);
  cache.set(violation, evidence);
  return evidence;
}

/**
 * Return the positions of the events to mark as wrong. If a learned value conflicts with the chosen one, agreement may be
 * violated at a legal acceptance. The mistake is then the event of the proof that violates another rule.
 * @param {Timeline} timeline @param {Violation} violation
 */
export function mistakesOf(timeline, violation) {
  if (violation.rule !== "agreement") return [violation.at];
  const others = (timeline.verdict?.violations ?? []).filter(({ rule }) => rule !== "agreement");
  const mistakes = provedBy(timeline, violation).filter(({ at }) => others.some((one) => one.at === at));
  return mistakes.length > 0 ? mistakes.map(({ at }) => at) : [violation.at];
}

/**
 * Return the label of the rule that an event violates.
 * @param {Timeline} timeline @param {number} at @param {Violation | null} shown preferred if the event violates several rules
 */
export function violationLabel({ catalogue, verdict }, at, shown) {
  const rule = [shown, ...(verdict?.violations ?? [])].find((one) => one?.at === at)?.rule;
  return catalogue.key_moments.kinds.violation.find(({ when }) => when === undefined || when.rule === rule)?.label ?? "";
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
  const choices = [first, second].map((choice) => ({ at: choice.at, choice, text: texts.choice(shortText(choice.value), choice.acceptors.toSorted(compareNodes), choice.ballot, timeline.quorums !== null) }));
  const causes = causesOf(timeline, first, second).filter(({ at }) => at !== first.at && at !== second.at);
  return [...choices, ...causes].sort((one, other) => one.at - other.at);
}

/** Return the events that allowed two values to be chosen. @param {Timeline} timeline @param {Choice} first @param {Choice} second @returns {Evidence[]} */
function causesOf(timeline, first, second) {
  const violations = (timeline.verdict?.violations ?? []).filter(({ instance, at }) => instance === first.instance && at >= 0);
  const earlier = violations.filter(({ at }) => at < second.at);
  const ballotOf = (/** @type {Violation} */ { at }) => timeline.line(at).ballot;
  const higher = compareBallots(first.ballot, second.ballot) > 0 ? first.ballot : second.ballot;
  const accept = earlier.find((one) => one.request !== null && ballotOf(one) === higher);
  if (accept !== undefined) return forgetting(timeline, accept) ?? [{ at: accept.at }];
  // The proposer followed its rule, so the fault is an acceptor's or a disk's. The last acceptor replies after the
  // write that makes the second value chosen.
  const lastReply = violations.filter((one) => timeline.nodeOf(one.at) === timeline.nodeOf(second.at) && ballotOf(one) === second.ballot);
  const related = [...earlier, ...lastReply].filter((one) => [first.ballot, second.ballot].includes(ballotOf(one)));
  for (const one of [...related, ...earlier]) {
    const steps = forgetting(timeline, one);
    if (steps !== null) return steps;
  }
  // A reply that is sent before its sync (R6) does no harm until its node forgets it.
  const cause = earlier.find(({ rule, at }) => rule !== "R6" || !timeline.eventOf(at).endsWith("_sent")) ?? earlier[0];
  return cause === undefined ? [] : [{ at: cause.at }];
}

/** The number of each event in the current proof, by the event's index. @param {Pick<App, "timeline" | "cursor" | "proof">} app @returns {Map<number, number>} */
export function pinsOf(app) {
  const violation = violationAt(app);
  return new Map(violation === null || app.timeline === null ? [] : provedBy(app.timeline, violation).map(({ at }, index) => [at, index + 1]));
}
