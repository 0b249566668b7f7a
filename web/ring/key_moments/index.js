// The key moments of a run, between which Next and Back move. Each has the event at which it happens,
// the event at which playback stops to show it, and a caption.
//
// They are computed in three steps: candidates.js finds them, merging.js merges those that belong together, and
// stops.js decides where playback stops. This module runs the steps and caches the result, so that only the end of
// a growing run is computed again. captions.js writes a caption when it is shown.

/** @import {Core} from "../../log/core.js" */
/** @import {Timeline} from "../../log/timeline.js" */
/** @import {App} from "../../state/app.js" */
/** @import {EventMoment, KeyMoment} from "./key_moment.js" */

import { remembering } from "../../log/lists.js";
import { pointsUpTo } from "../../log/timeline.js";
import { candidatesFrom } from "./candidates.js";
import { NEARBY_EVENT_COUNT, lastEventOf } from "./key_moment.js";
import { merged } from "./merging.js";
import { startMoment, withStops } from "./stops.js";

/** In a growing run, this many of the latest key moments may still merge with later events. */
const PROVISIONAL_COUNT = 4;

/**
 * @typedef {object} Computed the key moments of a timeline
 * @property {Timeline} timeline
 * @property {EventMoment[]} eventMoments
 * @property {KeyMoment[]} all the start, followed by `eventMoments`
 */

/** Return a run's cache, which has the latest result for each selected instance, or for null if none is selected. */
const cacheOf = remembering((/** @type {Core} */ _core) => /** @type {Map<number | null, Computed>} */ (new Map()));

/**
 * Return the key moments of the displayed run and instance, in order. The first is the start.
 * @param {Pick<App, "timeline" | "instance">} app @returns {KeyMoment[]}
 */
export function keyMomentsOf(app) {
  return cached(app)?.all ?? [];
}

/**
 * Return the same key moments without the start.
 * @param {Pick<App, "timeline" | "instance">} app @returns {EventMoment[]}
 */
export function eventMomentsOf(app) {
  return cached(app)?.eventMoments ?? [];
}

/**
 * Return the index in `keyMomentsOf(app)` of the last key moment at or before an event.
 * @param {Pick<App, "timeline" | "instance">} app @param {number} at
 */
export function keyMomentIndexAt(app, at) {
  return pointsUpTo(eventMomentsOf(app), at);
}

/**
 * Return the last key moment at or before an event. A run must be displayed.
 * @param {Pick<App, "timeline" | "instance">} app @param {number} at
 */
export function keyMomentAt(app, at) {
  return keyMomentsOf(app)[keyMomentIndexAt(app, at)];
}

/**
 * Return the event to which playback jumps because the cursor is within equal retries or rejections, or else null.
 * @param {Pick<App, "timeline" | "instance" | "cursor" | "playback">} app
 */
export function endOfRepeats(app) {
  const repeats = keyMomentAt(app, app.cursor)?.repeats;
  if (repeats === undefined) return null;
  const end = Math.min(repeats.end, app.playback.to);
  return end > app.cursor ? end : null;
}

/** @param {Pick<App, "timeline" | "instance">} app @returns {Computed | null} */
function cached(app) {
  const { timeline } = app;
  if (timeline === null) return null;
  const instance = app.instance || null;
  const cache = cacheOf(timeline.core);
  const earlier = cache.get(instance);
  if (earlier?.timeline === timeline) return earlier;
  const result = computed(timeline, instance, earlier === undefined ? [] : stillValid(earlier, timeline));
  cache.set(instance, result);
  return result;
}

/**
 * @param {Timeline} timeline @param {number | null} instance null for all instances
 * @param {EventMoment[]} reused the first key moments, from before the run grew @returns {Computed}
 */
function computed(timeline, instance, reused) {
  const lastReused = reused.at(-1);
  const from = lastReused === undefined ? 0 : lastEventOf(lastReused) + 1;
  // The search starts a little earlier, because a fault's key moment avoids the events that already have one.
  const searchFrom = Math.max(from - NEARBY_EVENT_COUNT, 0);
  const candidates = candidatesFrom(timeline, instance, searchFrom).filter(({ at }) => at >= from);
  const eventMoments = withStops(timeline, merged(timeline, instance, reused, candidates), reused);
  return { timeline, eventMoments, all: [startMoment(timeline, eventMoments), ...eventMoments] };
}

/**
 * Return the cached key moments that are still valid after the run has grown.
 * @param {Computed} earlier @param {Timeline} timeline
 */
function stillValid({ timeline: before, eventMoments }, timeline) {
  const reusable = eventMoments.slice(0, -PROVISIONAL_COUNT);
  const last = reusable.at(-1);
  if (last === undefined) return [];
  const end = lastEventOf(last);
  const isPastUnchanged =
    timeline.length >= before.length &&
    timeline.faults?.revision === before.faults?.revision &&
    violationCount(timeline) === violationCount(before) &&
    pointsUpTo(timeline.points, end) === pointsUpTo(before.points, end);
  return isPastUnchanged ? reusable : [];
}

/** Count the violations. The checker lags, so a new one can change earlier key moments. @param {Timeline} timeline */
function violationCount({ verdict }) {
  return verdict?.violations.length ?? 0;
}
