// Finds missing and duplicate events in a log. Each node numbers its events consecutively, so a gap
// is visible. The `log_closed` event also lists the first and last event of each node.

/** @import {Timeline} from "./timeline.js" */

import { words } from "../words.js";
import { ORCHESTRATOR } from "./lines.js";

/**
 * @typedef {object} Part the events of one incarnation of a node
 * @property {string} node
 * @property {number} incarnation
 * @property {number} first the `seq` of the first expected event
 * @property {number} last
 * @property {number} count the number of distinct events found
 * @property {boolean} mixed whether any event is out of order or duplicated
 * @property {string[]} twice the IDs of the duplicates
 */

/** Return the number of events that are missing from a part. @param {Part} part */
const lacks = ({ first, last, count }) => last - first + 1 - count;

/**
 * Return messages about missing and duplicate events, if there are any.
 * @param {Timeline} timeline of the whole log @returns {string[]}
 */
export function gapNotices(timeline) {
  const parts = [...partsOf(timeline).values()];
  const holed = parts.filter((part) => lacks(part) > 0);
  const missing = holed.reduce((sum, part) => sum + lacks(part), 0);
  const twice = parts.flatMap((part) => part.twice);
  const messages = missing === 0 ? [] : [words.gap(missing, [...new Set(holed.map(({ node }) => node))], firstMissing(timeline, holed[0]))];
  return twice.length === 0 ? messages : [...messages, words.twice(twice.length, twice[0])];
}

/** @param {Timeline} timeline @returns {Map<string, Part>} by node and incarnation, such as "n1/2" */
function partsOf(timeline) {
  const { core } = timeline;
  const { node, incarnation, seq } = core.tables.lines.columns;
  /** @type {Map<number, Part>} */
  const seen = new Map();
  let closed = -1;
  for (let at = 0; at < core.tables.lines.count; at += 1) {
    const code = node[at] * 0x80000000 + incarnation[at];
    const part = seen.get(code);
    if (part === undefined) seen.set(code, { node: core.nodeAt(at), incarnation: incarnation[at], first: seq[at], last: seq[at], count: 1, mixed: false, twice: [] });
    else {
      part.mixed ||= seq[at] <= part.last;
      part.first = Math.min(part.first, seq[at]);
      part.last = Math.max(part.last, seq[at]);
      part.count += 1;
    }
    if (timeline.eventOf(at) === "log_closed") closed = at;
  }
  for (const part of seen.values()) if (part.mixed) recount(timeline, part);
  const parts = new Map([...seen.values()].map((part) => [`${part.node}/${part.incarnation}`, part]));
  if (closed >= 0) extendParts(parts, timeline.line(closed).pieces);
  // `log_closed` does not list the orchestrator's own events, which always start at 1.
  for (const part of parts.values()) if (part.node === ORCHESTRATOR) part.first = Math.min(part.first, 1);
  return parts;
}

/** Count the distinct events of a part, and collect its duplicates. @param {Timeline} timeline @param {Part} part */
function recount({ core }, part) {
  const { incarnation, seq } = core.tables.lines.columns;
  const found = new Set();
  for (let at = 0; at < core.tables.lines.count; at += 1) {
    if (incarnation[at] !== part.incarnation || core.nodeAt(at) !== part.node) continue;
    if (found.has(seq[at])) part.twice.push(`${part.node}/${part.incarnation}/${seq[at]}`);
    found.add(seq[at]);
  }
  part.count = found.size;
}

/**
 * Extend the parts to the ranges that `log_closed` lists.
 * @param {Map<string, Part>} parts @param {any} pieces the ranges by node; not validated, because the log is untrusted
 */
function extendParts(parts, pieces) {
  for (const [node, own] of Object.entries(pieces ?? {})) {
    for (const { incarnation, first, last } of Array.isArray(own) ? own : []) {
      if (![incarnation, first, last].every(Number.isSafeInteger) || last < first) continue;
      const name = `${node}/${incarnation}`;
      const part = parts.get(name) ?? { node, incarnation, first, last, count: 0, mixed: false, twice: [] };
      parts.set(name, { ...part, first: Math.min(part.first, first), last: Math.max(part.last, last) });
    }
  }
}

/** Return the ID of the first event that is missing from a part. @param {Timeline} timeline @param {Part} part */
function firstMissing(timeline, { node, incarnation, first }) {
  let seq = first;
  while (timeline.at(`${node}/${incarnation}/${seq}`) >= 0) seq += 1;
  return `${node}/${incarnation}/${seq}`;
}
