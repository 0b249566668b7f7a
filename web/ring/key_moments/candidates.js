// Finds the events that can be key moments. The indexer has recorded most of them in `timeline.points`. This module
// adds replies to clients, timeouts, refusals, lost disks, the phases of real faults and a scenario's steps.

/** @import {Timeline} from "../../log/timeline.js" */
/** @import {EventMoment} from "./key_moment.js" */

import { diskChanges, isStateGone } from "../../log/disk_conditions.js";
import { followedInstance, pointsUpTo } from "../../log/timeline.js";
import { keyMoment, priorityOf } from "./key_moment.js";
import { withRealFaults } from "./real_faults.js";
import { refusalsOf } from "./refusals.js";
import { repliesAndTimeoutsOf } from "./replies_and_timeouts.js";

/**
 * Return the candidates from an event on, in order. Those of one event are sorted by rising priority.
 * @param {Timeline} timeline @param {number | null} instance null for all instances @param {number} from
 * @returns {EventMoment[]}
 */
export function candidatesFrom(timeline, instance, from) {
  const logged = [
    ...protocolMoments(timeline, instance, from),
    ...lostDisks(timeline, from),
    ...scenarioSteps(timeline, from),
  ];
  const followed = instance === null ? logged.filter((moment) => isFollowed(timeline, moment)) : logged;
  const adapted = timeline.multi?.adaptedKeyMoments(logged, from) ?? followed;
  return withRealFaults(timeline, adapted, from).toSorted(
    (one, other) => one.at - other.at || priorityOf(one) - priorityOf(other),
  );
}

/**
 * Return the indexer's points, and the replies, timeouts and refusals, of an instance or of the whole cluster.
 * @param {Timeline} timeline @param {number | null} instance @param {number} from @returns {EventMoment[]}
 */
function protocolMoments(timeline, instance, from) {
  // A point without an instance, such as a crash, concerns every instance.
  const isSelected = (/** @type {number | null} */ own) => instance === null || !own || own === instance;
  const isShown = (/** @type {{at: number}} */ { at }) => timeline.inRun[at] && isSelected(timeline.instanceOf(at));
  return [
    ...pointsFrom(timeline, timeline.points, from)
      .filter((point) => isSelected(point.instance))
      .map(({ kind, at }) => keyMoment(kind, at)),
    ...pointsFrom(timeline, repliesAndTimeoutsOf(timeline), from)
      .filter(isShown)
      .map(({ kind, at, isOwnValue }) => ({ ...keyMoment(kind, at), isOwnValue })),
    ...pointsFrom(timeline, refusalsOf(timeline), from)
      .filter(isShown)
      .map(({ kind, at }) => keyMoment(kind, at)),
  ];
}

/**
 * Return the part of a sorted list from an event to the end of the timeline.
 * @template {{at: number}} T @param {Timeline} timeline @param {T[]} points @param {number} from
 */
function pointsFrom(timeline, points, from) {
  return points.slice(pointsUpTo(points, from - 1), pointsUpTo(points, timeline.length - 1));
}

/** Return the events at which a disk loses its state. @param {Timeline} timeline @param {number} from */
function lostDisks(timeline, from) {
  return diskChanges(timeline)
    .filter(({ at }) => at >= from && at < timeline.length)
    .filter(({ condition }) => isStateGone(condition) && condition !== "refused")
    .map(({ at }) => keyMoment("disk", at));
}

/** Return the steps that have a text. @param {Timeline} timeline @param {number} from */
function scenarioSteps({ steps, stepTexts }, from) {
  return steps
    .map((at, index) => keyMoment("step", at, stepTexts[index]))
    .filter(({ at, stepText }) => at >= from && stepText !== "");
}

/**
 * Return false for a key moment in an instance that a live run has left. Retries and repeated Learns go on there
 * for as long as a node is unreachable, and must not take the view away from the latest request.
 * @param {Timeline} timeline @param {EventMoment} moment
 */
function isFollowed(timeline, { kind, at }) {
  const own = timeline.instanceOf(at);
  const followed = followedInstance(timeline, at);
  return !own || !followed || own === followed || kind === "violation";
}
