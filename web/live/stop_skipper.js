// Brings the picture to the stop at which a scenario waits. Playback keeps its pace, so that each caption can be
// read. If it has not arrived in time, the current caption is the last one, and the rest is skipped.

/** @import {App} from "../state/app.js" */

import { turnAt, turnsOf } from "../ring/key_moments.js";
import { readingMs } from "../ring/time.js";
import { hasReachedStop, isStepping } from "./scenarios.js";

/** No further caption starts when a scenario has waited for this long. */
const PLAYBACK_MS = 11_000;

/** Identify the caption at the cursor. @param {App} app */
const captionKey = (app) => `${app.timeline?.multi?.name} ${turnAt(turnsOf(app), app.cursor)}`;

/** @param {App} app */
const isBeforeStop = (app) =>
  app.mode === "live" && app.timeline !== null && app.live.stop !== null && !hasReachedStop(app);

/** @param {() => App} get @param {() => void} goLive jumps to the newest event */
export function makeStopSkipper(get, goLive) {
  /** @type {number | undefined} */
  let timer;
  /** The key of the caption after which playback skips. @type {string | null} */
  let lastCaption = null;

  function cancel() {
    window.clearTimeout(timer);
    lastCaption = null;
  }

  function finishCaption() {
    if (!isBeforeStop(get())) return;
    lastCaption = captionKey(get());
    timer = window.setTimeout(skip, readingMs(get()));
  }

  function skip() {
    cancel();
    if (isBeforeStop(get()) && !isStepping(get())) goLive();
  }

  return {
    /** Call when the scenario has come to a new stop. */
    start() {
      cancel();
      timer = window.setTimeout(finishCaption, PLAYBACK_MS);
    },
    /** Call before each render, so that a skipped caption is not shown even for one frame. */
    beforeDraw() {
      if (!isBeforeStop(get())) cancel();
      else if (lastCaption !== null && lastCaption !== captionKey(get())) skip();
    },
  };
}
