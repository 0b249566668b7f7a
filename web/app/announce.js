// Work after rendering: scrolls the event list to the cursor, and announces events to screen readers.
// Announcements are throttled, but the last one is always made.

/** @import {App} from "../state/app.js" */

import { rowAt, rowsOf } from "../details/events.js";
import { currentSentence, describedAt } from "../details/event_panel.js";
import { sceneOf } from "../state/learn.js";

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

/** @param {App} app @param {() => App} get */
export function announce(app, get) {
  // A guide announces its own caption. The title of its story could give away an answer.
  const scene = sceneOf(app);
  if (scene !== null && (!app.details || app.learn.arrived !== scene.key)) return;
  const at = describedAt(app);
  if (announceTimer !== undefined || live.dataset.at === `${app.name} ${at}`) return;
  live.dataset.at = `${app.name} ${at}`;
  live.textContent = currentSentence(app);
  announceTimer = window.setTimeout(() => {
    announceTimer = undefined;
    const now = get();
    if (now.timeline !== null) announce(now, get);
  }, LIVE_MS);
}
