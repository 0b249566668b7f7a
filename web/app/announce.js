// Work after rendering: scrolls the event list to the cursor, and announces the events that the user steps
// through. Announcements are throttled, but the last one is always made. story.js announces the captions.

/** @import {App} from "../state/app.js" */

import { rowAt, rowsOf } from "../details/events.js";
import { currentSentence } from "../details/event_panel.js";
import { isPlaying } from "../state/playback.js";

/** The minimum time between two announcements. */
const LIVE_MS = 900;

const live = /** @type {HTMLElement} */ (document.getElementById("live"));

/** @type {{timeline: unknown, place: number}} */
let revealed = { timeline: null, place: -2 };

/** Keep the current entry of the list in sight, without moving the page. @param {App} app */
export function revealRow(app) {
  const place = rowAt(rowsOf(app), app.cursor);
  if (place === revealed.place && revealed.timeline === app.source) return;
  revealed = { timeline: app.source, place };
  const box = document.getElementById("event-rows");
  const row = /** @type {HTMLElement | null | undefined} */ (box?.querySelector("li.current"));
  if (!box || !row) return;
  const [top, bottom] = [row.offsetTop - box.offsetTop, row.offsetTop - box.offsetTop + row.offsetHeight];
  if (top < box.scrollTop + 40 || bottom > box.scrollTop + box.clientHeight - 60) {
    box.scrollTop = top - box.clientHeight / 2;
  }
}

/** @type {number | undefined} */
let announceTimer;
/** Whether the user has stepped to an event that has not been announced yet. */
let hasStepped = false;

/** Record that the user has moved the cursor, as opposed to playback, a guide or a live run. */
export function noteStep() {
  hasStepped = true;
}

/** Announce the event that the user has stepped to in the details. @param {App} app @param {() => App} get */
export function announceEvent(app, get) {
  if (!app.details || isPlaying(app) || app.timeline === null) hasStepped = false;
  if (!hasStepped || announceTimer !== undefined) return;
  // In a long run, the event may still be loading.
  if (app.timeline?.line(Math.max(app.cursor, 0)).pending) return;
  hasStepped = false;
  live.textContent = currentSentence(app);
  announceTimer = window.setTimeout(() => {
    announceTimer = undefined;
    announceEvent(get(), get);
  }, LIVE_MS);
}
