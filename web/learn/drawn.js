// Side effects of the guides. After each render, this opens the scene's story if
// necessary and moves the cursor to its moment.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { markAnswersBelow } from "./answers_below.js";
import { cursorIn, framed, isShown, refitted, staged } from "./scenes.js";
import { moveFocus } from "./focus.js";
import { atPendingPlace, learned, sceneOf } from "../state/learn.js";
import { isList } from "./list.js";
import { aspectShown, showsEditor } from "./variants.js";
import { lacksStory, variantKey, wantedStory } from "./wanted_story.js";
import { words } from "./words.js";
import { loadCourse, prepareExercises } from "./write.js";

/** The longest animation of the cursor to a moment. */
const GLIDE_MS = 1400;
/** The longest time that the animation spends on one event. */
const EVENT_MS = 45;

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** The story that is being loaded, or null. Each request has its own object. @type {{story: string} | null} */
let opening = null;
/** @type {number | undefined} */
let gliding;
/** The view's width when the scene was last fitted to it. */
let fitted = 0;

/**
 * Bring the wanted scene to the screen. Call this after each render.
 * @param {App} app @param {Acts} acts
 */
export function learnDrawn(app, acts) {
  const { page } = app.learn;
  const place = page === null ? "" : page === "tour" || page === "exhibit" ? "guide" : "sheet";
  if (document.body.dataset.learn !== place) document.body.dataset.learn = place;
  moveFocus();
  markAnswersBelow();
  if (page === null || isList(app)) opening = null;
  if (page === null) return;
  if (page === "write") return prepareExercises(app, acts);
  if (showsEditor(app)) return loadCourse(app.learn, acts);
  // A story may have arrived since this frame began.
  showWanted(acts.get(), acts);
}

/** @param {App} app @param {Acts} acts */
function showWanted(app, acts) {
  const next = atPendingPlace(app);
  if (lacksStory(next)) {
    // After a failure, wait until the user asks for another try.
    if (app.learn.trouble === null) void open(acts, /** @type {string} */ (wantedStory(next)));
    return;
  }
  if (opening !== null) {
    // The user has gone back to the story that is shown.
    opening = null;
    acts.stay();
  }
  if (next !== app) acts.update(atPendingPlace);
  if (app.learn.page === "variant") showVariant(app, acts);
  else showScene(next, acts);
}

/** @param {App} app @param {Acts} acts */
function showScene(app, acts) {
  const wanted = sceneOf(app);
  if (wanted === null) return;
  const { key, scene } = wanted;
  const { arrived } = app.learn;
  if (key === arrived) {
    // The view's width changes when the caption's column appears or the window is resized.
    if (app.width === fitted || !isShown(app, scene.story)) return;
    fitted = app.width;
    acts.update((now) => refitted(now, scene));
    return;
  }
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
  if (key.endsWith("!")) requestAnimationFrame(app.details ? scrollToVerdict : scrollToAnswer);
  else if (!app.details) requestAnimationFrame(scrollToCaption);
}

/** Show the caption, and as much of the ring above it as fits. A zoomed window has no room for both. */
function scrollToCaption() {
  for (const scrolled of [window, document.querySelector(".says"), document.querySelector(".guide")]) scrolled?.scrollTo(0, 0);
  for (const part of [".guide .caption", ".guide .say"]) document.querySelector(part)?.scrollIntoView({ block: "nearest" });
}

/** Show the caption that follows a prediction, and the verdict too if there is room. */
function scrollToAnswer() {
  for (const part of [".guide [role=status]", ".guide .caption", ".guide .say"]) document.querySelector(part)?.scrollIntoView({ block: "nearest" });
}

/** Scroll to the verdict on a prediction. */
function scrollToVerdict() {
  document.querySelector(".guide [role=status]")?.scrollIntoView({ block: "nearest", behavior: reducedMotion.matches ? "auto" : "smooth" });
}

/** Load a story, unless it is already loading. @param {Acts} acts @param {string} story */
async function open(acts, story) {
  if (opening?.story === story) return;
  const request = { story };
  opening = request;
  // After the user has left, the story is only of use to fill an empty page.
  await acts.openStoryIf(story, () => opening === request || acts.get().timeline === null);
  if (opening !== request) return;
  opening = null;
  // Move to the scene before the next frame, which would otherwise show the story's start.
  if (isShown(acts.get(), story)) return showWanted(acts.get(), acts);
  // The error belongs in the guide. If there is no error, another request has replaced this one.
  acts.update((now) => (now.trouble === null ? { ...now } : learned({ ...atPendingPlace(now), trouble: null }, { trouble: now.trouble })));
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

/** Show a newly opened variant at its harm or its cause. @param {App} app @param {Acts} acts */
function showVariant(app, acts) {
  if (wantedStory(app) === null) return;
  const key = variantKey(app);
  acts.update((now) => {
    const moved = aspectShown(now, now.learn.aspect);
    if (moved.timeline === null) return now;
    const last = moved.timeline.length - 1;
    return learned(framed(moved, [0, last]), { arrived: key, trouble: null });
  });
}
