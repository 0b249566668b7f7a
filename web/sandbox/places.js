// Positions in a branch: where it opens, where a command is inserted, and where the command takes effect.

/** @import {Branch} from "../state/sandbox.js" */
/** @import {Flight, Timeline} from "../log/timeline.js" */

import { harmAndCause } from "../log/harm.js";
import { restOf } from "../log/timeline.js";
import { eventCount, kindAt, violationsOf } from "../recipe/positions.js";

/** The events that confirm a command, and how far to search for one. */
const CONFIRMS = new Set(["fault_applied", "fault_undone", "propose_received", "command_invoked"]);
const SEEN_WITHIN = 60;
/** The engine advances its clock by up to two microseconds before a command acts. */
const COMMAND_DELAY_MS = 0.0025;

/** Return the event at which a run opens if the link names none. @param {Branch} branch */
export function firstMoment(branch) {
  const { timeline, recipe } = branch;
  const harm = recipe.scenario === null ? undefined : harmAndCause(timeline).harm;
  const violation = harm?.at ?? violationsOf(timeline)[0];
  if (violation !== undefined) return violation;
  // A scenario opens at its start, and any other run at its end.
  if (recipe.scenario !== null) return 0;
  return timeline.multi ? lengthOf(branch) - 1 : restOf(timeline);
}

/** Count a run's events, without those that only close the log. @param {Branch} branch */
export function lengthOf({ timeline, closing }) {
  return eventCount(timeline) - closing;
}

/** Return the last event with the same timestamp, in a single-decree run. @param {Branch} branch @param {number} at */
export function lastAtSameTime(branch, at) {
  const { ms } = branch.timeline;
  let last = at;
  while (last + 1 < lengthOf(branch) && ms[last + 1] === ms[at]) last += 1;
  return last;
}

/** Count the events that precede a command given at the cursor. @param {Branch} branch @param {number} cursor */
export function afterOf(branch, cursor) {
  return Math.min(cursor + 1, lengthOf(branch));
}

/**
 * Return the event after which a command acts on a message: the cursor if the message is in flight there, or else the
 * event that sent it. If the message would end before the command acts, go back as far as necessary.
 * @param {Pick<Timeline, "ms">} timeline @param {Pick<Flight, "sent" | "ended" | "fate">} flight @param {number} cursor
 * @returns {number | null} null if the message was lost as it was sent
 */
export function momentInFlight({ ms }, { sent, ended, fate }, cursor) {
  let at = cursor >= sent && cursor < ended ? cursor : sent;
  if (fate === "open") return at;
  while (at >= sent && ms[ended] - ms[at] < COMMAND_DELAY_MS) at -= 1;
  return at < sent ? null : at;
}

/**
 * Return the event that confirms a command. Some of its effects, such as links going down, may be logged
 * earlier.
 * @param {Timeline} timeline @param {number} from
 */
export function seenAt(timeline, from) {
  const last = eventCount(timeline) - 1;
  for (let at = from; at <= Math.min(from + SEEN_WITHIN, last); at += 1) if (CONFIRMS.has(kindAt(timeline, at))) return at;
  return Math.min(from, last);
}
