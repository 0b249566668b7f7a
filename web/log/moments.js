// Finds a moment of a story by what happens at it, not by its position in the log,
// so that captions survive changes to the story.

/** @import {Line} from "./types.d.ts" */
/** @import {Timeline} from "./timeline.js" */

/**
 * Conditions on one event: `event`, `node` and other fields by their path
 * ("accepted.value"). A condition is a string, a number, a boolean, null (absent),
 * "*" (present) or a list of alternatives. `instance` is given by its name.
 *
 * `nth` selects a match (default: the first; -1 is the last). A match in a broadcast
 * stands for its last message, unless `only` is true.
 *
 * @typedef {Record<string, unknown>} Pattern
 */

/**
 * A turning point: `point` is its kind ("chosen", "violation", ...).
 * @typedef {{point: string, instance?: string, nth?: number, only?: boolean}} PointPattern
 */

/**
 * One pattern, or a sequence of patterns whose last match is the moment.
 * @typedef {Pattern | PointPattern | (Pattern | PointPattern)[]} Moment
 */

const NO_CONDITIONS = new Set(["nth", "only"]);

/**
 * Find a moment in a timeline.
 * @param {Timeline} timeline @param {Moment} moment
 * @returns {number} the position of its event; -1 when the story has no such moment
 */
export function find(timeline, moment) {
  return lastOfSequence(moment, (pattern, from) => after(timeline, pattern, from));
}

/**
 * Match a moment's patterns one after another, and return the position of the last, or -1.
 * @param {Moment} moment @param {(pattern: Pattern | PointPattern, from: number) => number} findAfter
 */
function lastOfSequence(moment, findAfter) {
  let at = -1;
  for (const pattern of Array.isArray(moment) ? moment : [moment]) {
    at = findAfter(pattern, at);
    if (at < 0) return -1;
  }
  return at;
}

/**
 * Find an event in the real log of a Multi-Paxos run that is in memory.
 * @param {import("../multi/log.js").MultiLog} log @param {Moment} moment
 * @returns {number} its position; -1 when the run has no such event
 */
export function findInLog(log, moment) {
  return lastOfSequence(moment, (pattern, from) => {
    const positions = [...Array(log.length).keys()].filter((at) => at > from && fits(log.event(at), pattern, () => 0));
    return nthOf(positions, pattern);
  });
}

/** @param {number[]} positions of the matches @param {Pattern | PointPattern} pattern */
function nthOf(positions, pattern) {
  const nth = /** @type {number | undefined} */ (pattern.nth) ?? 1;
  return positions.at(nth < 0 ? nth : nth - 1) ?? -1;
}

/**
 * Find the first, or nth, match after `from`.
 * @param {Timeline} timeline @param {Pattern | PointPattern} pattern @param {number} from
 */
function after(timeline, pattern, from) {
  const places = "point" in pattern ? matchingPoints(timeline, /** @type {PointPattern} */ (pattern), from) : matchingEvents(timeline, pattern, from);
  const at = nthOf(places, pattern);
  return at < 0 || ("only" in pattern && pattern.only === true) ? at : endOfBroadcast(timeline, at);
}

/** @param {Timeline} timeline @param {PointPattern} pattern @param {number} from */
function matchingPoints(timeline, { point, instance }, from) {
  const number = instance === undefined ? undefined : numberOf(timeline, instance);
  // Turning points list a second chosen value as a violation, so search the choices instead.
  const found = point === "chosen" ? timeline.chosen : timeline.points.filter((one) => one.kind === point);
  return found.filter((one) => one.at > from && (number === undefined || one.instance === number)).map((one) => one.at);
}

/** @param {Timeline} timeline @param {Pattern} pattern @param {number} from */
function matchingEvents(timeline, pattern, from) {
  const found = [];
  for (let at = from + 1; at < timeline.length; at += 1) {
    if (fits(timeline.line(at), pattern, (name) => numberOf(timeline, name))) found.push(at);
  }
  return found;
}

/** @param {Line} line @param {Pattern} pattern @param {(name: string) => number} instanceOf */
function fits(line, pattern, instanceOf) {
  return Object.entries(pattern).every(([path, wanted]) => NO_CONDITIONS.has(path) || matches(line, path, wanted, instanceOf));
}

/** @param {Line} line @param {string} path @param {unknown} wanted @param {(name: string) => number} instanceOf */
function matches(line, path, wanted, instanceOf) {
  let field = /** @type {any} */ (line);
  for (const part of path.split(".")) field = field?.[part];
  if (wanted === null) return field === undefined || field === null;
  if (wanted === "*") return field !== undefined && field !== null;
  if (path === "instance") return field === instanceOf(/** @type {string} */ (wanted));
  return Array.isArray(wanted) ? wanted.includes(field) : field === wanted;
}

/**
 * Return the number of the instance with a given name.
 * @param {Timeline} timeline @param {string} name
 * @returns {number} 0 when there is none of that name
 */
export function numberOf(timeline, name) {
  for (const [number, one] of timeline.instanceNames) if (one === name) return number;
  return 0;
}

/** Return the last event of the broadcast that an event belongs to. @param {Timeline} timeline @param {number} at */
export function endOfBroadcast(timeline, at) {
  let last = at;
  for (let next = at + 1; next < timeline.length && next <= at + 16; next += 1) {
    if (timeline.head[next] === timeline.head[at]) last = next;
  }
  return last;
}
