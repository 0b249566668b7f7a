// The type of a key moment, and what the modules of this folder need to know about one.
// An event is identified by its position in the timeline.

/** @import {Timeline} from "../../log/timeline.js" */

/**
 * @typedef {object} EventMoment a key moment that happens at an event
 * @property {string} kind a key of `key_moments.kinds` in the event catalogue, or of `CAPTIONS` in multi/words.js
 * @property {number} at the event at which it happens
 * @property {number} stopAt the event at which playback stops to show it
 * @property {string | null} stepText the text of a scenario's step, which replaces the catalogue's caption
 * @property {boolean} [isOwnValue] for a reply: whether the client's own value was chosen
 * @property {number} [lastFaultAt] for the same fault at several nodes or links: the event of the last one
 * @property {string} [change] for a fault that is starting or ending: see `changeOf` in log/shown_faults.js
 * @property {Repeats} [repeats] for equal retries or rejections, which are one key moment
 * @property {string[]} [nodes] the nodes that it is about, if its event does not name them
 */

/** @typedef {Omit<EventMoment, "at"> & {at: null}} StartMoment the first key moment of a run, before any event */

/** @typedef {StartMoment | EventMoment} KeyMoment */

/**
 * @typedef {object} Repeats
 * @property {number} count how many retries or rejections the key moment covers
 * @property {number} first the event of the first of them
 * @property {number} last the event of the last of them
 * @property {number} end the last event that playback passes over
 */

/** Events that are fewer positions apart than this can belong to one key moment. */
export const NEARBY_EVENT_COUNT = 12;

/**
 * Return a key moment at which playback stops at once. stops.js may move the stop to a later event.
 * @param {string} kind @param {number} at @param {string | null} [stepText] @returns {EventMoment}
 */
export function keyMoment(kind, at, stepText = null) {
  return { kind, at, stopAt: at, stepText };
}

/** Return the last event that a key moment covers. @param {EventMoment} moment */
export function lastEventOf({ at, lastFaultAt, repeats }) {
  return repeats?.end ?? lastFaultAt ?? at;
}

/**
 * Return the nodes that a key moment is about. A fault is logged by the orchestrator, not by its target.
 * @param {Timeline} timeline @param {EventMoment} moment @returns {string[]}
 */
export function nodesOf(timeline, { at, nodes }) {
  if (nodes !== undefined) return nodes;
  const { node, of, targets } = timeline.line(at);
  return Array.isArray(targets) && targets.length > 0 ? targets : [of ?? node];
}

/** @type {Record<string, number>} */
const PRIORITIES = {
  violation: 9,
  chosen: 8,
  adopt: 7,
  learned: 6,
  all_learned: 6,
  quorum: 5,
  refused: 5,
  propose: 4,
  disk: 4,
  answered: 2,
  step: 1,
};
const DEFAULT_PRIORITY = 3;

/** Return a number that is highest for the key moment to show, among those of one event. @param {EventMoment} moment */
export function priorityOf({ kind }) {
  return PRIORITIES[kind] ?? DEFAULT_PRIORITY;
}
