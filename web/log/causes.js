// Causes and consequences of a log event. An event precedes the later events of its own node, and
// sending a message precedes receiving it. Only the index columns are read, so this is fast even
// for a long run.

/** @import {Timeline} from "./timeline.js" */

import { FATES } from "./columns.js";

/** The number of events before and after the selected one that are searched. */
const REACH = 50_000;
/** The maximum number of direct consequences that are listed. */
const CONSEQUENCES = 12;

/**
 * Find the events that happened before the event at `at`, and those that it happened before.
 * @param {Timeline} timeline @param {number} at
 * @returns {Uint8Array} for each event: 1 causal past, 2 causal future, 3 the event itself, 0 concurrent
 */
export function causality({ core, length }, at) {
  const { node, cause } = core.tables.lines.columns;
  const related = new Uint8Array(length);
  related[at] = 3;
  /** The nodes whose earlier events are all in the causal past, and the events named as a cause. */
  const nodes = new Set([node[at]]);
  const causes = new Set([cause[at]]);
  for (let earlier = at - 1; earlier >= Math.max(0, at - REACH); earlier -= 1) {
    if (nodes.has(node[earlier]) || causes.has(earlier)) {
      related[earlier] = 1;
      nodes.add(node[earlier]);
      causes.add(cause[earlier]);
    }
  }
  const later = new Set([node[at]]);
  for (let next = at + 1; next < Math.min(length, at + REACH); next += 1) {
    if (later.has(node[next]) || (cause[next] >= 0 && related[cause[next]] >= 2)) {
      related[next] = 2;
      later.add(node[next]);
    }
  }
  return related;
}

/**
 * Return an event's direct cause and consequences, shown as "because of" and "leads to".
 * @param {Timeline} timeline @param {number} at
 */
export function neighbours(timeline, at) {
  const { core, length } = timeline;
  const { node, cause, instance, incarnation, flight, rank } = core.tables.lines.columns;
  const input = isInput(timeline.eventOf(at));
  const same = (/** @type {number} */ other) => node[other] === node[at] && instance[other] === instance[at];
  let because = cause[at];
  if (because < 0 && !input) {
    // The cause of an effect is the last input that its node handled in this instance.
    for (because = at - 1; because >= 0; because -= 1) if (same(because) && isInput(timeline.eventOf(because))) break;
  }
  /** @type {number[]} */
  const leadsTo = [];
  const place = flight[at];
  if (timeline.eventOf(at).endsWith("_sent")) {
    const { fate, ended } = core.tables.flights.columns;
    if (place >= 0 && FATES[fate[place]] !== "open") leadsTo.push(ended[place]);
  } else if (input) {
    for (let next = at + 1; next < length && leadsTo.length < CONSEQUENCES; next += 1) {
      if (!same(next)) continue;
      if (isInput(timeline.eventOf(next)) || incarnation[next] !== incarnation[at]) break;
      if (rank[next] < 2) leadsTo.push(next);
    }
  }
  return { because, leadsTo };
}

/** @param {string} event */
function isInput(event) {
  return event.endsWith("_received") || event === "timeout_fired" || event === "instance_resumed";
}
