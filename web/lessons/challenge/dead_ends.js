// Finds the event after which a challenge's goal is impossible. That must hold for every command of the sandbox:
// a power loss can erase a learned value, and manual delivery can deliver any message that was ever sent.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {Proposal} from "../../log/types.d.ts" */

import { compareBallots, sameValue } from "../../log/lines.js";
import { instanceOf } from "../../log/reducer.js";
import { stateAt } from "../../log/timeline.js";
import { shortText } from "../../log/values.js";
import { eventsOfKind } from "../../recipe/positions.js";
import * as goals from "./goals.js";
import { deadEnds as texts } from "./words.js";

/** @typedef {(timeline: Timeline) => {at: number, why: string} | null} DeadEnd */

/**
 * @typedef {object} Rules what the nodes of a challenge do
 * @property {number} promiseCount the Promises that complete phase 1
 * @property {number} acceptCount the acceptances with which a value counts for the goal
 * @property {boolean} [acceptsAnyBallot]
 */

/**
 * Return whether the value of an Accepted reply is the only one that can ever be chosen or learned.
 * @param {Timeline} timeline @param {number} at the reply @param {Rules} rules
 */
function isFinal(timeline, at, { promiseCount, acceptCount, acceptsAnyBallot }) {
  const { value } = timeline.line(at);
  const { ballots, acceptors, proposers } = instanceOf(stateAt(timeline, at), timeline.instanceOf(at));
  const rivals = Object.entries(ballots).filter(([, one]) => one.value !== null && !sameValue(one.value, value));
  if (acceptsAnyBallot && rivals.length > 0) return false;
  const beatsRivals = (/** @type {Proposal | null} */ accepted) =>
    accepted != null && rivals.every(([ballot]) => compareBallots(accepted.ballot, ballot) > 0);
  // All other acceptors report this value from now on, and reject the rival ballots.
  const free = timeline.members.filter((node) => !beatsRivals(acceptors[node]?.disk.accepted));
  if (free.length >= promiseCount) return false;
  const countWithFree = (/** @type {string[]} */ nodes) => new Set([...free, ...nodes]).size;
  if (rivals.some(([, one]) => countWithFree(one.accepted.flatMap((tally) => tally.acceptors)) >= acceptCount))
    return false;
  // A proposer that is still in phase 1 may use Promises from before the value was accepted.
  const early = eventsOfKind(timeline, "promise_sent").filter((one) => one.at < at && !beatsRivals(one.line.accepted));
  return Object.values(proposers).every(({ ballot }) => {
    const senders = early.filter(({ line }) => line.ballot === ballot).map(({ line }) => line.node);
    return ballots[ballot]?.value != null || countWithFree(senders) < promiseCount;
  });
}

/** Every later ballot must carry one value, and no earlier one can succeed. @param {Rules} rules @returns {DeadEnd} */
export const oneValueLeft = (rules) => (timeline) => {
  const found = eventsOfKind(timeline, "accepted_sent").find(({ at }) => isFinal(timeline, at, rules));
  return found ? { at: found.at, why: texts.oneValueLeft(shortText(found.line.value)) } : null;
};

/** For a goal that cannot follow the first choice. @param {goals.Goal} goal @param {(value: string) => string} why @returns {DeadEnd} */
const chosenWithout = (goal, why) => (timeline) => {
  const [first] = timeline.chosen;
  return first && goal(timeline) < 0 ? { at: first.at, why: why(shortText(first.value)) } : null;
};

export const chosenBeforeDuel = chosenWithout(goals.bothPreemptedTwice, texts.noDuel);

/** @type {DeadEnd} */
export const chosenTooEasily = (timeline) =>
  chosenWithout(goals.chosenAfterOutage, goals.hadOutage(timeline) ? texts.notThreeUp : texts.noOutage)(timeline);

/** @type {DeadEnd} */
export function chosenBeforeConflict(timeline) {
  const at = goals.chosenAndConnected(timeline);
  if (at === Infinity || goals.conflictAcrossPartition(timeline) >= 0) return null;
  return { at, why: texts.noConflict(shortText(timeline.chosen[0].value)) };
}

/** @param {number} slot @returns {DeadEnd} */
export const commandChosenIn = (slot) => (timeline) => {
  const at = goals.batchChosen(timeline, slot, (name) => name !== "no-op");
  return at < 0 ? null : { at, why: texts.slotTaken(slot) };
};
