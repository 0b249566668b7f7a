// The goals of the challenges. Each function returns the position of the event at which a run reaches its goal,
// or -1. They read only the run and never the commands, so every way of reaching a goal counts.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {Line} from "../../log/types.d.ts" */

import { equal, sameValue } from "../../log/lines.js";
import { majority } from "../../log/quorums.js";
import { instanceOf } from "../../log/reducer.js";
import { Epochs } from "../../log/epochs.js";
import { stateAt } from "../../log/timeline.js";
import { eventsOfKind } from "../../recipe/positions.js";
import { operationsOf, staleReads } from "./reads.js";
import { nodesDown } from "./voters.js";

/** @typedef {(timeline: Timeline) => number} Goal */

/**
 * Return the position of the first event of a kind whose value differs from that of an earlier, related one.
 * @param {Timeline} timeline @param {string} kind
 * @param {(earlier: Line, later: Line, at: number) => boolean} areRelated
 */
function firstConflict(timeline, kind, areRelated) {
  const events = eventsOfKind(timeline, kind);
  const conflict = events.find(({ line, at }) =>
    events.some((one) => one.at < at && !sameValue(one.line.value, line.value) && areRelated(one.line, line, at)),
  );
  return conflict?.at ?? -1;
}

/** @param {Timeline} timeline @param {number} at */
function nodesUp(timeline, at) {
  const { members, nodes } = stateAt(timeline, at);
  return members.filter((node) => nodes[node]?.status !== "down");
}

/** @type {Goal} */
export const twoValuesChosen = ({ chosen }) => chosen.find(({ value }) => !sameValue(value, chosen[0].value))?.at ?? -1;

/** @type {Goal} */
export const twoValuesLearned = (timeline) =>
  firstConflict(timeline, "value_learned", (one, other) => one.node !== other.node);

/** @type {Goal} */
export const twoValuesInOneBallot = (timeline) =>
  firstConflict(timeline, "accept_sent", (one, other) => one.ballot === other.ballot);

/** Return the first position at which a value is chosen and no link is cut, or Infinity. @param {Timeline} timeline */
export function chosenAndConnected(timeline) {
  const [first] = timeline.chosen;
  if (first === undefined) return Infinity;
  const moments = [first, ...eventsOfKind(timeline, "fault_undone")];
  return moments.find(({ at }) => at >= first.at && stateAt(timeline, at).cuts.length === 0)?.at ?? Infinity;
}

/** Different values are proposed across a partition that began before any value was chosen. @type {Goal} */
export function conflictAcrossPartition(timeline) {
  const conflictAt = firstConflict(timeline, "propose_received", (one, other, at) =>
    stateAt(timeline, at).cuts.includes(`${one.node}>${other.node}`),
  );
  return conflictAt < chosenAndConnected(timeline) ? conflictAt : -1;
}

/** After such a conflict, the partition heals and all running nodes agree. @type {Goal} */
export function agreementAfterPartition(timeline) {
  const conflictAt = conflictAcrossPartition(timeline);
  if (conflictAt < 0) return -1;
  const isAgreed = (/** @type {number} */ at) => {
    const state = stateAt(timeline, at);
    const { chosen, learned } = instanceOf(state, timeline.instanceOf(conflictAt));
    const hasOneValue = chosen.length > 0 && chosen.every(({ value }) => sameValue(value, chosen[0].value));
    return state.cuts.length === 0 && hasOneValue && nodesUp(timeline, at).every((node) => node in learned);
  };
  const changes = eventsOfKind(timeline, "value_learned", "fault_undone", "node_exited");
  return changes.find(({ at }) => at > conflictAt && isAgreed(at))?.at ?? -1;
}

/** A proposer adopts the chosen value while only one of these acceptors is up. @param {string[]} acceptors */
export const adoptedFromLastOf = (acceptors) => (/** @type {Timeline} */ timeline) => {
  const [first] = timeline.chosen;
  if (first === undefined) return -1;
  const adoptions = eventsOfKind(timeline, "accept_sent").filter(
    ({ line }) => line.wanted != null && !sameValue(line.wanted, first.value) && sameValue(line.value, first.value),
  );
  const upCount = (/** @type {number} */ at) => nodesUp(timeline, at).filter((one) => acceptors.includes(one)).length;
  return adoptions.find(({ at }) => upCount(at) === 1)?.at ?? -1;
};

/** A request fails because its proposer has no ballot left, although a majority is up. @type {Goal} */
export function ballotsRunOut(timeline) {
  const blocked = eventsOfKind(timeline, "propose_answered").filter(({ line }) => line.reason?.includes("blocked by"));
  return blocked.find(({ at }) => nodesUp(timeline, at).length >= majority(timeline.members.length))?.at ?? -1;
}

/** Two proposers each give up two ballots because of Nacks, before any value is chosen. @type {Goal} */
export function bothPreemptedTwice(timeline) {
  /** @type {Map<string, Set<string>>} */
  const lost = new Map();
  for (const { line, at } of eventsOfKind(timeline, "nack_received")) {
    if (at > (timeline.chosen[0]?.at ?? Infinity)) break;
    if (line.hopeless) lost.set(line.node, (lost.get(line.node) ?? new Set()).add(line.ballot));
    if ([...lost.values()].filter((ballots) => ballots.size >= 2).length >= 2) return at;
  }
  return -1;
}

/** Whether a phase timed out without a majority before any value was chosen. @param {Timeline} timeline */
export function hadOutage(timeline) {
  const [chosenAt, needed] = [timeline.chosen[0]?.at ?? Infinity, majority(timeline.members.length)];
  return eventsOfKind(timeline, "timeout_fired").some(
    ({ line, at }) => line.timer === "patience" && at < chosenAt && nodesUp(timeline, at).length < needed,
  );
}

/** After such a timeout, the smallest majority chooses a value. @type {Goal} */
export function chosenAfterOutage(timeline) {
  const [first] = timeline.chosen;
  if (first === undefined || !hadOutage(timeline)) return -1;
  return nodesUp(timeline, first.at).length === majority(timeline.members.length) ? first.at : -1;
}

/** @type {Goal} */
export function leaderChanged(timeline) {
  const elections = eventsOfKind(timeline, "leader_elected");
  return elections.find(({ line }) => line.node !== elections[0].line.node)?.at ?? -1;
}

/** @param {Timeline} timeline @param {number} slot @param {(name: string) => boolean} matches */
export function batchChosen(timeline, slot, matches) {
  const log = timeline.multi?.run.log;
  for (let at = 0; log !== undefined && at < log.length; at += 1) {
    if (log.replicas.chosenAt(slot, at).some((batch) => matches(log.replicas.batchesOf(slot)[batch].name))) return at;
  }
  return -1;
}

/** @param {number} slot @returns {Goal} */
export const noOpChosenIn = (slot) => (timeline) => batchChosen(timeline, slot, (name) => name === "no-op");

/** @type {Goal} */
export const staleRead = (timeline) => staleReads(timeline)[0]?.answered ?? -1;

/** A compare-and-swap succeeds. @param {{key: string, expected: string, value: string}} swap @returns {Goal} */
export const swapped =
  ({ key, expected, value }) =>
  (timeline) => {
    const swaps = timeline.multi?.run.log.history.operations.filter(
      ({ op, status }) => op === "cas" && status === "ok",
    );
    const condition = `value = ${expected}`;
    return swaps?.find((one) => one.key === key && one.condition === condition && one.value === value)?.end ?? -1;
  };

/** A write succeeds, although two of these voters are down from its call to its reply. @param {string[]} voters @returns {Goal} */
export const writtenWithoutTwoOf = (voters) => (timeline) => {
  // A branch can leave out the set-up. All nodes then vote from the start, and such a write needs no change.
  const setUp = eventsOfKind(timeline, "epoch_started").find(({ line }) => equal(line.voters, voters));
  const write = operationsOf(timeline)
    .filter(({ op, status }) => ["put", "cas", "delete"].includes(op) && status === "ok")
    .filter(({ slot }) => setUp !== undefined && new Epochs().of(slot) > setUp.line.epoch)
    .find(({ start, end }) => nodesDown(timeline, start, end).filter((node) => voters.includes(node)).length >= 2);
  return write?.end ?? -1;
};

/** The goals that are violations of safety. */
export const VIOLATIONS = new Set([twoValuesChosen, twoValuesLearned, twoValuesInOneBallot, staleRead]);
