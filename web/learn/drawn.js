// Brings a scene to the screen once the page has been drawn: opens its story,
// and goes to its moment. The only part of the room that acts by itself.

/** @import {App} from "../state.js" */
/** @import {Acts} from "../shell/acts.js" */

import { framed, isShown, refitted, staged } from "./scenes.js";
import { learned, sceneOf } from "./state.js";
import { storyOf, variantOf, violationAt } from "./variants.js";
import { words } from "./words.js";

/** The cursor's way to a moment takes no longer. */
const GLIDE_MS = 1400;
/** And spends no longer on a line. */
const LINE_MS = 45;

const calm = matchMedia("(prefers-reduced-motion: reduce)");

/** What this module is doing: the story it has asked for, and the cursor's way. */
let opening = "";
/** @type {number | undefined} */
let gliding;
/** How wide the view was when its scene was fitted into it. */
let fitted = 0;

/**
 * To be called after each drawing of the page.
 * @param {App} app @param {Acts} acts
 */
export function learnDrawn(app, acts) {
  const { room, arrived } = app.learn;
  const place = room === null ? "" : room === "tour" || room === "exhibit" ? "guide" : "sheet";
  if (document.body.dataset.learn !== place) document.body.dataset.learn = place;
  if (room === null) {
    opening = "";
    return;
  }
  if (room === "variant") return showVariant(app, acts);
  const wanted = sceneOf(app);
  if (wanted === null || opening !== "") return;
  const { key, scene } = wanted;
  if (key === arrived) {
    // The caption's own column, or a window that is made wider, changes the room.
    if (app.width === fitted || !isShown(app, scene.story)) return;
    fitted = app.width;
    acts.update((now) => refitted(now, scene));
    return;
  }
  if (!isShown(app, scene.story)) return open(acts, scene.story, key);
  const { app: shown, cursor } = staged(app, scene);
  if (cursor < 0) {
    acts.update((now) => learned(now, { arrived: key, trouble: words.noMoment(scene.story) }));
    return;
  }
  fitted = app.width;
  const from = !calm.matches && arrived !== "" && app.cursor < cursor && shown.instance === app.instance ? app.cursor : cursor;
  acts.update((now) => learned({ ...staged(now, scene).app, cursor: from }, { arrived: key, trouble: null }));
  if (from !== cursor) glide(acts, key, from, cursor);
  if (key.endsWith("!")) requestAnimationFrame(reveal);
  // On a phone an answer has scrolled the ring out of sight.
  else if (!app.details) window.scrollTo(0, 0);
}

/** Scroll to the answer. */
function reveal() {
  document.querySelector(".guide [role=status]")?.scrollIntoView({ block: "nearest", behavior: calm.matches ? "auto" : "smooth" });
}

/** @param {Acts} acts @param {string} story @param {string} key */
function open(acts, story, key) {
  opening = story;
  acts
    .openStory(story)
    .then(() => (isShown(acts.get(), story) ? null : words.noStory(story)))
    .catch((/** @type {unknown} */ error) => (error instanceof Error ? error.message : words.noStory(story)))
    .then((trouble) => {
      opening = "";
      // A story that does not come is not asked for again and again.
      acts.update((now) => (trouble === null || now.learn.room === null ? learned(now, {}) : learned(now, { arrived: key, trouble })));
    });
}

/**
 * Let the cursor go to a moment line by line, so that one sees what led there.
 * It stops when anything else moves it.
 * @param {Acts} acts @param {string} key @param {number} from @param {number} to
 */
function glide(acts, key, from, to) {
  cancelAnimationFrame(gliding ?? 0);
  const whole = Math.min(GLIDE_MS, (to - from) * LINE_MS) / acts.get().speed;
  const begun = performance.now();
  let last = from;
  const step = (/** @type {number} */ now) => {
    const app = acts.get();
    if (app.learn.arrived !== key || app.cursor !== last) return;
    const part = Math.min((now - begun) / whole, 1);
    last = Math.round(from + (to - from) * Math.max(part, 0));
    const at = last;
    acts.update((current) => ({ ...current, cursor: at, selected: -1 }));
    if (at < to) gliding = requestAnimationFrame(step);
  };
  gliding = requestAnimationFrame(step);
}

/** A variant that has been opened is shown at its violation. @param {App} app @param {Acts} acts */
function showVariant(app, acts) {
  const { arrived, variant } = app.learn;
  const story = storyOf(app);
  const key = `variant/${variant}/${story ?? ""}`;
  if (arrived === key || opening !== "" || variantOf(app) === undefined || story === null) return;
  if (!isShown(app, story)) return open(acts, story, key);
  acts.update((now) => {
    if (now.timeline === null) return now;
    const last = now.timeline.length - 1;
    const moved = { ...now, cursor: violationAt(now), instance: 0, playing: false };
    return learned(framed(moved, [0, last]), { arrived: key, trouble: null });
  });
}
