// Where a Multi-Paxos lesson shows the grid and the clients' operations. A question, or the page of a
// broken variant, fills the column beside the ring, so the grid goes below the ring instead. A phone has
// one column, in which the grid follows the text.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { nothing } from "../vendor/lit-html/lit-html.js";
import { isShown } from "./scenes.js";
import { sceneOf } from "../state/learn.js";

const isPhone = () => matchMedia("(max-width: 760px)").matches;

/** Return the grid's place on the stage. @param {App} app @returns {"beside" | "below" | "guide"} */
export function gridPlace(app) {
  const isLesson = sceneOf(app)?.scene.slot !== undefined;
  if (app.details || !(isLesson || app.learn.page === "variant")) return "beside";
  if (!isPhone() || document.fullscreenElement !== null) return "below";
  return isLesson ? "guide" : "beside";
}

/** Render the grid if it belongs in the guide. @param {App} app @param {Acts} acts */
export function gridInGuide(app, acts) {
  return gridPlace(app) === "guide" ? (app.timeline?.multi?.grid(app, acts) ?? nothing) : nothing;
}

/**
 * Render the clients' operations or their lock if the scene asks for that. Details has its own chart of
 * operations.
 * @param {App} app @param {Acts} acts
 */
export function operationsInGuide(app, acts) {
  const scene = sceneOf(app)?.scene;
  if (scene?.lock && isShown(app, scene.story))
    return app.timeline?.multi?.clients.lockFigure(app, scene.lock) ?? nothing;
  if (app.details || !scene?.operations || !isShown(app, scene.story)) return nothing;
  return app.timeline?.multi?.clients.figure(app, acts) ?? nothing;
}
