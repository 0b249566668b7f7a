// The stage's own time: it runs while a run is played, and follows the cursor
// when a person moves it. The cursor stays the one truth: it says what has
// happened, and this only how far messages are on their way.

/** @import {App} from "../state.js" */
/** @import {Store} from "../shell/store.js" */

import * as change from "../state.js";
import { lineAt, paceOf, restMs } from "./pace.js";
import { toldOf, turnAt, turnsOf } from "./turns.js";

const calm = matchMedia("(prefers-reduced-motion: reduce)");

/** A sentence is read before the run goes on: so long, and so much for each word. */
const READ_MS = 700;
const WORD_MS = 230;
/** A frame that came late is no reason to leap. */
const FRAME_MOST_MS = 60;
/** To a moment nearby one sees the way; so much of what is left goes by in a frame of 16 ms. */
const NEAR_MS = 4000;
const GLIDE_MS = 130;
const THERE_MS = 4;

/** Of a live run that is followed no more than this is still to be seen. */
const BEHIND_MS = 5000;

/** Whether time passes by itself: a run is played, or a live one followed. @param {App} app */
function goes(app) {
  if (calm.matches || !change.isStaged(app) || app.timeline === null) return false;
  return app.playing || (app.mode === "live" && app.live.following && app.cursor < app.timeline.length - 1);
}

/** How much faster than it is seen a live run must go on. @param {Float64Array} ms @param {number} now */
function catchingUp(ms, now) {
  return Math.max((ms[ms.length - 1] - now) / BEHIND_MS, 1);
}

/**
 * @param {Store} store @param {(app: App, ms: Float64Array, now: number) => void} paint
 */
export function makeTime({ get, update }, paint) {
  let now = 0;
  let last = 0;
  let reading = 0;
  /** The turn that was read last. */
  let read = -1;
  let waiting = false;
  /** What `now` is a time of. @type {unknown} */
  let shown = null;

  /** @param {App} app */
  function drawn(app) {
    const { timeline } = app;
    if (timeline === null) return void (shown = null);
    const ms = paceOf(timeline);
    const target = restMs(ms, app.cursor);
    const plays = goes(app);
    // Another run, or a moment far away: be there at once.
    if (shown !== timeline.core || calm.matches || (!plays && Math.abs(target - now) > NEAR_MS)) now = target;
    if (shown !== timeline.core) read = -1;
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
      if (goes(app)) return play(app, ms, passed * (app.playing ? app.speed : catchingUp(ms, now)));
      const target = restMs(ms, app.cursor);
      now += (target - now) * (1 - Math.exp((-passed * app.speed) / GLIDE_MS));
      if (Math.abs(target - now) <= THERE_MS) now = target;
      paint(app, ms, now);
      if (now !== target) ask();
    });
  }

  /** @param {App} app @param {Float64Array} ms @param {number} passed */
  function play(app, ms, passed) {
    if (reading > 0) reading -= passed;
    else now += passed;
    const turns = turnsOf(app);
    const place = turnAt(turns, app.cursor);
    const { rest } = turns[place];
    // Who plays up to a moment has asked for that one only.
    if (app.playing && place !== read && app.cursor >= rest && app.playTo === Infinity) {
      read = place;
      reading = READ_MS + toldOf(app, turns[place]).parts.join(" ").split(" ").length * WORD_MS;
    }
    const at = lineAt(ms, now);
    const over = app.playing && app.cursor >= ms.length - 1;
    if (at > app.cursor || over) update((current) => change.reached(current, Math.max(at, current.cursor)));
    else paint(app, ms, now);
    ask();
  }

  return { drawn };
}
