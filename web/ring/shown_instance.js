// Selects the instance that is shown. The ring, its caption, the tables in Details, the exports and the
// commands all take it from here.
//
// The stage shows the instance of the last key moment. In a live run, that is the instance of the latest
// client request, because the key moments leave out what happens in other instances, except violations.
// A Multi-Paxos timeline has only one slot; multi/route.js selects it.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {KeyMoment} from "./key_moments/key_moment.js" */

import { followedInstance } from "../log/timeline.js";
import { currentInstance } from "../state/app.js";
import { sceneOf } from "../state/learn.js";
import { isFollowing } from "../state/playback.js";
import { keyMomentAt, keyMomentIndexAt, keyMomentsOf } from "./key_moments/index.js";
import { violationAt } from "./proofs.js";

/** Return whether the subject is the event at the cursor, as in a lesson's beat, in a proof and in Details. @param {App} app */
const showsEvent = (app) =>
  (app.details && !isFollowing(app)) || sceneOf(app)?.scene !== undefined || violationAt(app) !== null;

/** Return the instance that a key moment is about, or 0 if it is about the whole cluster. @param {Timeline} timeline @param {KeyMoment} moment */
const instanceOfMoment = (timeline, { at }) => (at === null ? 0 : timeline.instanceOf(at));

/** Return the instance from before a live run, if it is shown because the run has had no request yet. @param {App} app */
export function earlierInstance(app) {
  const { timeline, cursor } = app;
  const earlier = timeline?.core.meta?.before?.instance;
  if (timeline === null || !Number.isInteger(earlier) || app.instance !== 0) return undefined;
  const own = showsEvent(app) ? timeline.current[Math.max(cursor, 0)] : followedInstance(timeline, cursor);
  return own === 0 ? /** @type {number} */ (earlier) : undefined;
}

/** @param {App} app @returns {number} */
export function shownInstance(app) {
  const { timeline } = app;
  const earlier = earlierInstance(app);
  if (earlier !== undefined) return earlier;
  const current = currentInstance(app);
  if (timeline === null || timeline.multi || app.instance !== 0 || showsEvent(app)) return current;
  const moments = keyMomentsOf(app);
  const place = keyMomentIndexAt(app, app.cursor);
  const own = instanceOfMoment(timeline, moments[place]) || followedInstance(timeline, app.cursor);
  if (own !== 0) return own;
  // A scenario's step announces what follows, so the ring goes ahead to the instance of the next key moment.
  const [last, next] = moments
    .slice(place, place + 2)
    .map((moment) => instanceOfMoment(timeline, moment) || timeline.current[moment.stopAt]);
  return next === current ? current : last || current;
}

/** Return the key moment whose caption is shown: the last one that is not about another instance. @param {App} app */
export function shownKeyMoment(app) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const moment = keyMomentAt(app, app.cursor);
  const instance = shownInstance(app);
  return [0, instance].includes(instanceOfMoment(timeline, moment))
    ? moment
    : keyMomentAt({ timeline, instance }, app.cursor);
}

/**
 * Return the shown instance as a command names it: by its number in a live run, and by its name in the sandbox.
 * Return undefined if there is no choice, and before a live run's first request, which starts a new instance.
 * @param {App} app
 */
export function commandedInstance(app) {
  const { timeline } = app;
  if (timeline === null || timeline.multi || earlierInstance(app) !== undefined) return undefined;
  const instance = shownInstance(app);
  if (app.mode === "live") return instance === 0 ? undefined : String(instance);
  // The first instance is the default, and a recipe leaves it out.
  return instance > 1 ? timeline.instanceNames.get(instance) : undefined;
}
