// The stage's animation clock. It runs during playback, and otherwise follows the cursor. The cursor
// alone determines what has happened; the clock determines only how far messages have travelled.

/** @import {App} from "../state/app.js" */
/** @import {Store} from "../state/store.js" */

import * as change from "../state/app.js";
import { isAdvancing, reached } from "../state/cursor.js";
import { isFollowing, isPlaying } from "../state/playback.js";
import { lineAt, paceOf, restMs } from "./pace.js";
import { captionOf } from "./key_moments/captions.js";
import { endOfRepeats, keyMomentAt, keyMomentIndexAt, keyMomentsOf } from "./key_moments/index.js";

const calm = matchMedia("(prefers-reduced-motion: reduce)");

/** Playback pauses so that a caption can be read: a base time, plus a time per word. */
const READ_MS = 700;
const WORD_MS = 230;
/** The most that one frame advances the clock, so that a late frame causes no jump. */
const FRAME_MOST_MS = 60;
/** A move to a moment within NEAR_MS is animated: it eases out with time constant GLIDE_MS, and ends within THERE_MS. */
const NEAR_MS = 4000;
const GLIDE_MS = 130;
const THERE_MS = 4;

/** The stage speeds up when it is more than this far behind a live run. */
const BEHIND_MS = 5000;

/** Whether the clock runs: during playback, or while following a live run. @param {App} app */
function isRunning(app) {
  return !calm.matches && change.isStaged(app) && isAdvancing(app);
}

/** Return the index of the key moment that playback has already passed when it enters a Multi-Paxos slot, or null. @param {App} app */
function captionBehind(app) {
  const view = app.timeline?.multi;
  if (!view || app.cursor <= 0) return null;
  const { at } = keyMomentAt(app, app.cursor);
  return at === null || view.positionAt(at) < view.momentAt(app.cursor) ? keyMomentIndexAt(app, app.cursor) : null;
}

/** Return the speed factor needed to catch up with a live run. @param {Float64Array} ms @param {number} now */
function catchingUp(ms, now) {
  return Math.max((ms[ms.length - 1] - now) / BEHIND_MS, 1);
}

/** Return the time that it takes to read the caption at the cursor. @param {App} app */
export function readingMs(app) {
  const { parts } = captionOf(app, keyMomentAt(app, app.cursor));
  return READ_MS + parts.join(" ").split(" ").length * WORD_MS;
}

/**
 * @param {Store} store @param {(app: App, ms: Float64Array, now: number) => void} paint
 */
export function makeTime({ get, update }, paint) {
  let now = 0;
  let last = 0;
  let reading = 0;
  /** The index of the last key moment at which playback paused. @type {number | null} */
  let read = null;
  let waiting = false;
  /** The run that `now` refers to. @type {unknown} */
  let shown = null;

  /** @param {App} app */
  function drawn(app) {
    const { timeline } = app;
    if (timeline === null) return void (shown = null);
    const ms = paceOf(timeline);
    const target = restMs(ms, app.cursor);
    const plays = isRunning(app);
    // Jump without animation to another run or a distant moment.
    if (shown !== timeline.core || calm.matches || (!plays && Math.abs(target - now) > NEAR_MS)) now = target;
    if (shown !== timeline.core) [read, reading] = [captionBehind(app), 0];
    shown = timeline.core;
    paint(app, ms, now);
    if (plays || Math.abs(target - now) > THERE_MS) ask();
  }

  function ask() {
    if (waiting) return;
    waiting = true;
    requestAnimationFrame((time) => {
      waiting = false;
      const app = get();
      const passed = Math.min(time - last, FRAME_MOST_MS);
      last = time;
      if (app.timeline === null || shown !== app.timeline.core) return;
      const ms = paceOf(app.timeline);
      if (isRunning(app)) return play(app, ms, passed * (isFollowing(app) ? catchingUp(ms, now) : app.speed));
      const target = restMs(ms, app.cursor);
      now += (target - now) * (1 - Math.exp((-passed * app.speed) / GLIDE_MS));
      if (Math.abs(target - now) <= THERE_MS) now = target;
      paint(app, ms, now);
      if (now !== target) ask();
    });
  }

  /** @param {App} app @param {Float64Array} ms @param {number} passed */
  function play(app, ms, passed) {
    if (app.slotWanted !== null) return ask();
    const painted = now;
    if (reading > 0) reading -= passed;
    else {
      const repeatsEnd = endOfRepeats(app);
      now = repeatsEnd === null ? now + passed : Math.max(now + passed, ms[repeatsEnd]);
    }
    // The next event of a Multi-Paxos slot may be far ahead, so do not wait for it before changing slots.
    const exit = (app.playback.to >= ms.length ? change.slotExit(app)?.cursor : undefined) ?? Infinity;
    const leaves = exit === app.cursor;
    const moments = keyMomentsOf(app);
    const place = keyMomentIndexAt(app, app.cursor);
    const { stopAt } = moments[place];
    // Do not pause for captions on the way to a requested moment.
    const readsCaptions = app.playback.state === "playing";
    if (readsCaptions && place !== read && app.cursor >= stopAt) {
      read = place;
      reading = readingMs(app);
    }
    if (leaves) now = Math.min(now, restMs(ms, app.cursor));
    // Many events take no stage time, so one frame could otherwise pass over a caption.
    const nextStop = app.cursor < stopAt ? stopAt : (moments[place + 1]?.stopAt ?? Infinity);
    const stop = reading > 0 ? app.cursor : nextStop;
    const limit = readsCaptions ? Math.min(stop, exit) : exit;
    const at = leaves ? app.cursor + Number(reading <= 0 && now >= restMs(ms, app.cursor)) : Math.min(lineAt(ms, now), limit);
    const over = isPlaying(app) && !leaves && app.cursor >= ms.length - 1;
    if (at > app.cursor || over) update((current) => reached(current, Math.max(at, current.cursor)));
    else if (now !== painted) paint(app, ms, now);
    ask();
  }

  return { drawn };
}
