// A scene is the moment of a story that is shown beside a caption. The functions
// here are pure; drawn.js applies them.

/** @import {App} from "../state.js" */
/** @import {Moment} from "./moments.js" */

import { SCALE_LEAST, SCALE_MOST, laneWidth, layout } from "../view/layout.js";
import { find, numberOf } from "./moments.js";

/**
 * @typedef {object} Scene
 * @property {string} story
 * @property {string} [instance] by name; all of them when not given
 * @property {Moment} at the cursor
 * @property {boolean} [algorithm] false hides the algorithm panel: before Paxos is introduced, or while it would give away an answer
 * @property {boolean} [timeouts] false hides the proposers' phase timeouts, for a guide that does not explain them
 * @property {[Moment, Moment]} [window] what the space-time view shows; all when not given
 * @property {string[]} [focus] the nodes that the caption mentions; the ring dims the others. By default, the nodes of the current event
 * @property {{kind?: string, source?: string, to?: string}[]} [messages] with `focus`, the only messages to draw while the ring is at rest
 * @property {[string[], string[]]} [majorities] two majorities, which the ring outlines together with their overlap
 */

/**
 * @typedef {object} Question its texts are in the step's words
 * @property {number} answers how many
 * @property {number} right which is right, from 0
 * @property {Partial<Scene>} [then] what is shown once it has been answered
 */

/**
 * One caption of a guide. `simplified` marks a run of an incomplete protocol, for which promises and the checker's results are hidden.
 * @typedef {Scene & {question?: Question, figure?: "durable", simplified?: boolean, open?: Opening}} Beat
 */

/**
 * The end of a guide: a recipe for the sandbox, and the story with the same run.
 * @typedef {{recipe: any, story: string}} Opening
 */

/** The margin on each side of a scene's window, in slots. */
const MARGIN = 1.2;
const SCALE_COMFORT = 40;

/** Whether a story is on the screen. @param {App} app @param {string} story */
export function isShown(app, story) {
  return app.timeline !== null && app.source?.kind === "story" && app.source.name === story;
}

/**
 * Return the state that shows a scene, and separately its cursor, which may be animated.
 * @param {App} app its story is shown
 * @param {Scene} scene
 * @returns {{app: App, cursor: number}} cursor -1: the story has no such moment
 */
export function staged(app, scene) {
  const timeline = /** @type {import("../log/timeline.js").Timeline} */ (app.timeline);
  const cursor = find(timeline, scene.at);
  if (cursor < 0) return { app, cursor };
  const instance = scene.instance === undefined ? 0 : numberOf(timeline, scene.instance);
  const shown = { ...app, instance, node: null, selected: -1, hover: -1, causes: false, playing: false };
  const picked = { ...shown, axis: /** @type {const} */ ("order"), filter: { ...app.filter, node: "", text: "" } };
  return { app: framed(picked, windowOf(app, scene, cursor)), cursor };
}

/** Fit a scene's window to the view again, and change nothing else. @param {App} app its story is shown @param {Scene} scene @returns {App} */
export function refitted(app, scene) {
  if (app.timeline === null) return app;
  const cursor = find(app.timeline, scene.at);
  return cursor < 0 ? app : framed(app, windowOf(app, scene, cursor));
}

/** @param {App} app @param {Scene} scene @param {number} cursor @returns {[number, number]} */
function windowOf(app, scene, cursor) {
  const timeline = /** @type {import("../log/timeline.js").Timeline} */ (app.timeline);
  if (scene.window === undefined) return [0, timeline.length - 1];
  const [from, to] = scene.window.map((moment) => find(timeline, moment));
  return [from < 0 ? cursor : Math.min(from, cursor), to < 0 ? cursor : Math.max(to, cursor)];
}

/**
 * Zoom the space-time view to a range of events.
 * @param {App} app @param {[number, number]} window positions of events
 * @returns {App}
 */
export function framed(app, [from, to]) {
  if (app.timeline === null) return app;
  const where = layout(app.timeline, app.instance, app.axis);
  const [x0, x1] = [Math.max(where.x[from] - MARGIN, 0), where.x[to] + MARGIN];
  const fit = laneWidth(app.width) / Math.max(x1 - x0, 1);
  const scale = Math.min(Math.max(fit, SCALE_LEAST), SCALE_COMFORT, SCALE_MOST);
  return { ...app, scale, left: x0 };
}
