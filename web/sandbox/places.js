// Positions in a branch: where it opens, where a command is inserted, and where the command takes effect.

/** @import {Branch} from "./state.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { restOf } from "../log/timeline.js";

/** The events that confirm a command, and how far to search for one. */
const CONFIRMS = new Set(["fault_applied", "fault_undone", "propose_received"]);
const SEEN_WITHIN = 60;

/** Return the event at which a run opens if the link names none. @param {Branch} branch */
export function firstMoment({ timeline, recipe }) {
  const violation = timeline.points.find((point) => point.kind === "violation");
  if (violation !== undefined) return violation.at;
  // A scenario opens at its start, and any other run at its end.
  return recipe.scenario === null ? restOf(timeline) : 0;
}

/** Count a run's events, without those that only close the log. @param {Branch} branch */
export function lengthOf({ timeline, closing }) {
  return timeline.length - closing;
}

/** Count the events that precede a command given at the cursor. @param {Branch} branch @param {number} cursor */
export function afterOf(branch, cursor) {
  return Math.min(cursor + 1, lengthOf(branch));
}

/**
 * Return the event that confirms a command. Some of its effects, such as links going down, may be logged
 * earlier.
 * @param {Timeline} timeline @param {number} from
 */
export function seenAt(timeline, from) {
  const last = timeline.length - 1;
  for (let at = from; at <= Math.min(from + SEEN_WITHIN, last); at += 1) if (CONFIRMS.has(timeline.eventOf(at))) return at;
  return Math.min(from, last);
}
