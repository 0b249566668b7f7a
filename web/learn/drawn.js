// Side effects of the guides. After each render, this opens the scene's story if
// necessary and moves the cursor to its moment.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { cursorIn, framed, isShown, refitted, staged } from "./scenes.js";
import { moveFocus } from "./focus.js";
import { learned, sceneOf } from "../state/learn.js";
import { aspectShown, storyOf, variantOf } from "./variants.js";
import { words } from "./words.js";
import { loadCourse, prepareExercises } from "./write.js";

/** The longest animation of the cursor to a moment. */
const GLIDE_MS = 1400;
/** The longest time that the animation spends on one event. */
const EVENT_MS = 45;

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** The story that is being loaded; empty if none. */
let opening = "";
/** @type {number | undefined} */
let gliding;
/** The view's width when the scene was last fitted to it. */
let fitted = 0;

/**
 * Bring the wanted scene to the screen. Call this after each render.
 * @param {App} app @param {Acts} acts
 */
export function learnDrawn(app, acts) {
  const { page, arrived } = app.learn;
  const place = page === null ? "" : page === "tour" || page === "exhibit" ? "guide" : "sheet";
  if (document.body.dataset.learn !== place) document.body.dataset.learn = place;
  moveFocus();
  if (page === null) {
    opening = "";
    return;
  }
  if (page === "write") return prepareExercises(app, acts);
  if (page === "variant") return app.learn.repair.open ? loadCourse(app.learn, acts) : showVariant(app, acts);
  const wanted = sceneOf(app);
  if (wanted === null || opening !== "") return;
  const { key, scene } = wanted;
  if (key === arrived) {
    // The view's width changes when the caption's column appears or the window is resized.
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
  const before = cursorIn(app, shown);
  const from = !reducedMotion.matches && arrived !== "" && before < cursor && shown.instance === app.instance ? before : cursor;
  acts.update((now) => learned({ ...staged(now, scene).app, cursor: from }, { arrived: key, trouble: null }));
  if (from !== cursor) glide(acts, key, from, cursor);
  if (key.endsWith("!")) requestAnimationFrame(reveal);
  else if (!app.details) requestAnimationFrame(scrollToCaption);
}

/** Show the caption, and as much of the ring above it as fits. A zoomed window has no room for both. */
function scrollToCaption() {
  for (const scrolled of [window, document.querySelector(".guide")]) scrolled?.scrollTo(0, 0);
  for (const part of [".guide .caption", ".guide .say"]) document.querySelector(part)?.scrollIntoView({ block: "nearest" });
}

/** Scroll to the answer. */
function reveal() {
  document.querySelector(".guide [role=status]")?.scrollIntoView({ block: "nearest", behavior: reducedMotion.matches ? "auto" : "smooth" });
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
      // Mark a failed story as arrived, so that it is not requested in a loop.
      acts.update((now) => (trouble === null || now.learn.page === null ? learned(now, {}) : learned(now, { arrived: key, trouble })));
    });
}

/**
 * Animate the cursor to a moment, so that the reader sees what led to it.
 * The animation stops if anything else moves the cursor.
 * @param {Acts} acts @param {string} key @param {number} from @param {number} to
 */
function glide(acts, key, from, to) {
  cancelAnimationFrame(gliding ?? 0);
  const durationMs = Math.min(GLIDE_MS, (to - from) * EVENT_MS) / acts.get().speed;
  const begun = performance.now();
  let last = from;
  const step = (/** @type {number} */ now) => {
    const app = acts.get();
    if (app.learn.arrived !== key || app.cursor !== last) return;
    const part = Math.min((now - begun) / durationMs, 1);
    last = Math.round(from + (to - from) * Math.max(part, 0));
    const at = last;
    acts.update((current) => ({ ...current, cursor: at, selected: -1 }));
    if (at < to) gliding = requestAnimationFrame(step);
  };
  gliding = requestAnimationFrame(step);
}

/** Show a newly opened variant at its harm. @param {App} app @param {Acts} acts */
function showVariant(app, acts) {
  const { arrived, variant } = app.learn;
  const story = storyOf(app);
  const key = `variant/${variant}/${story ?? ""}`;
  if (arrived === key || opening !== "" || variantOf(app) === undefined || story === null) return;
  if (!isShown(app, story)) return open(acts, story, key);
  acts.update((now) => {
    const moved = aspectShown(now, "harm");
    if (moved.timeline === null) return now;
    const last = moved.timeline.length - 1;
    return learned(framed(moved, [0, last]), { arrived: key, trouble: null });
  });
}
