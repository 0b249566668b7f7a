// Entry points of the tour, lessons and broken variants.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { isStaged } from "../state/app.js";
import { belongsTo } from "../utils/keys.js";
import { nothing } from "../vendor/lit-html/lit-html.js";
import { guide } from "./guide.js";
import { lessonList } from "./lessons.js";
import { isList, list, readVariants } from "./list.js";
import { TOUR_KEY } from "../lessons/guides.js";
import { followed, guided, learned, left, predicted, mayGoOn, showsOwnRun, turned } from "../state/learn.js";
import { tourPlace } from "../state/progress.js";
import { variantStage } from "./variant.js";
import { storyOf } from "./variants.js";
import { writePage } from "./write.js";
import { backToCode } from "./write_run.js";

/** Render the open guide, list or broken variant. @param {App} app @param {Acts} acts */
export function learnStage(app, acts) {
  if (showsOwnRun(app)) return nothing;
  switch (app.learn.page) {
    case "tour":
    case "exhibit":
      return guide(app, acts);
    case "lessons":
      return lessonList(app, acts);
    case "variants":
      return list(app, acts);
    case "variant":
      return variantStage(app, acts);
    case "write":
      return writePage(app, acts);
    default:
      return nothing;
  }
}

/** Start the tour, or resume it where the student left it. @param {App} app @returns {App} */
export function startTour(app) {
  return guided({ ...app, sheet: null }, "tour", TOUR_KEY, tourPlace());
}

/**
 * Follow a link to a guide, list or broken variant. Any other link closes the one that is open.
 * @param {URLSearchParams} fields of the hash
 * @param {Acts} acts
 * @returns {Promise<boolean>} whether the link was one of these; for broken variants, it resolves once they are loaded
 */
export async function follow(fields, acts) {
  if (followed(acts.get(), fields) === null) {
    if (acts.get().learn.page !== null) acts.update(left);
    if (fields.has("sandbox")) acts.update((now) => learned(now, { challenge: fields.get("challenge") ?? "" }));
    return false;
  }
  acts.update((now) => followed(now, fields) ?? now);
  if (["variants", "variant"].includes(acts.get().learn.page ?? "")) await readVariants(acts);
  return true;
}

/** Whether the open page has no run of its own, so that another must be loaded behind it. @param {App} app */
export function bare(app) {
  const { page } = app.learn;
  return isList(app) || (page === "variant" && storyOf(app) === null);
}

/**
 * Handle the guides' keys. Call this before the page's own key handler.
 * @param {App} app @param {Acts} acts @param {KeyboardEvent} event
 * @returns {boolean} whether the key was taken
 */
export function learnKey(app, acts, event) {
  const { page } = app.learn;
  if (page === null || event.ctrlKey || event.metaKey || event.altKey) return false;
  const target = /** @type {HTMLElement} */ (event.target);
  if (belongsTo(target, event)) return false;
  if (event.key === " " && target.closest("button, a, summary, input[type=checkbox]") !== null) return false;
  // Escape closes an open menu or sheet before it closes the guide.
  if (event.key === "Escape" && document.querySelector("#at, .line .menu, .sheet") !== null) return false;
  const step = keyOf(event.key, page === "tour" || page === "exhibit", isStaged(app));
  if (step === null) return false;
  event.preventDefault();
  acts.update(step);
  if (acts.get().learn.page === "variants") void readVariants(acts);
  return true;
}

/** The keys that step through a run step through the guide instead. */
const ON = new Set(["n", "PageDown"]);
const BACK = new Set(["b", "PageUp"]);
const ON_STAGE = new Set(["ArrowRight", " "]);

/** @param {string} key @param {boolean} guiding @param {boolean} staged @returns {((app: App) => App) | null} */
function keyOf(key, guiding, staged) {
  if (key === "Escape") return (app) => (showsOwnRun(app) ? backToCode(app) : left(app));
  if (!guiding) return null;
  if (ON.has(key) || (staged && ON_STAGE.has(key))) return (app) => turned(app, 1);
  if (BACK.has(key) || (staged && key === "ArrowLeft")) return (app) => turned(app, -1);
  const answer = "ABC".indexOf(key);
  return answer >= 0 ? (app) => (mayGoOn(app) ? app : predicted(app, answer)) : null;
}
