// A scene is the moment of a story that is shown beside a caption. The functions
// here are pure; drawn.js applies them.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Moment} from "../log/moments.js" */

import { SCALE_LEAST, SCALE_MOST, laneWidth, layout } from "../spacetime/layout.js";
import { find, findInLog, numberOf } from "../log/moments.js";
import { paused } from "../state/playback.js";

/**
 * @typedef {object} Scene
 * @property {string} story
 * @property {string} [instance] by name; all of them when not given
 * @property {number} [slot] for a Multi-Paxos story, the slot that the ring shows
 * @property {boolean} [operations] true shows the clients' operations of a Multi-Paxos story
 * @property {import("../multi/operations/lock.js").LockScene} [lock] shows the clients of a lock, and the store
 * @property {Moment} at the cursor; with `slot`, one pattern for an event of the real log
 * @property {false | import("../state/algorithm.js").Rule} [algorithm] the only rule that the algorithm panel may show; false hides the panel, as an unanswered question always does
 * @property {boolean} [saysHeld] true labels delayed messages "held", as the sandbox does
 * @property {string} [disk] the node whose disk is open, in place of the algorithm panel
 * @property {boolean} [timeouts] false hides the proposers' phase timeouts, for a guide that does not explain them
 * @property {[Moment, Moment]} [window] what the space-time view shows; all when not given
 * @property {string[]} [focus] the nodes that the caption mentions; the ring dims the others. By default, the nodes of the current event
 * @property {{kind?: string, source?: string, to?: string}[]} [messages] with `focus`, the only messages to draw while the ring is at rest
 * @property {string[]} [clients] the only nodes whose clients the ring draws
 * @property {Record<string, string[]>} [lists] each node's own list of voters, which the ring shows in place of the log's spares
 * @property {string} [decider] the node that decides alone, in a scene without majorities
 * @property {[string[], string[]]} [majorities] two majorities, which the ring outlines together with their overlap
 */

/**
 * @typedef {object} Question its texts are in the step's words
 * @property {number} answers how many
 * @property {number} right which is right, from 0
 * @property {Partial<Scene>} [then] what is shown once it has been answered
 */

/**
 * One caption of a guide. `simplified` marks a run of an incomplete protocol, for which the checker's results are hidden.
 * `hides` names the parts that have not been introduced yet, or would distract; learn.css selects them.
 * @typedef {Scene & {question?: Question, figure?: "durable", simplified?: boolean, hides?: ("promises" | "roles" | "results" | "legend" | "moments" | "replicas" | "grid" | "voters" | "rules")[], offersChallenge?: boolean}} Beat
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
  const { timeline, cursor } = located(/** @type {Timeline} */ (app.timeline), scene);
  if (cursor < 0) return { app, cursor };
  const instance = scene.instance === undefined ? 0 : numberOf(timeline, scene.instance);
  const shown = { ...paused(app), timeline, instance, node: null, selected: -1, hover: -1, causes: false };
  const picked = { ...shown, axis: /** @type {const} */ ("order"), filter: { ...app.filter, node: "", text: "" } };
  return { app: framed(picked, windowOf(picked, scene, cursor)), cursor };
}

/**
 * Return the timeline and the cursor of a scene. Each slot of a Multi-Paxos story has its own timeline.
 * @param {Timeline} shown a timeline of the scene's story @param {Scene} scene
 */
export function located(shown, { slot, at }) {
  if (shown.multi === null || slot === undefined) return { timeline: shown, cursor: find(shown, at) };
  const { run } = shown.multi;
  const position = findInLog(run.log, at);
  if (position < 0) return { timeline: shown, cursor: -1 };
  const timeline = run.openNow(slot, null, position);
  return { timeline, cursor: timeline.multi?.cursorAt(position) ?? -1 };
}

/** Return the cursor that the present moment has in the next scene, which may show another slot. @param {App} app @param {App} next */
export function cursorIn({ timeline, cursor }, next) {
  const [from, to] = [timeline?.multi, next.timeline?.multi];
  return from && to ? to.cursorAt(from.momentAt(cursor)) : cursor;
}

/** Fit a scene's window to the view again, and change nothing else. @param {App} app its story is shown @param {Scene} scene @returns {App} */
export function refitted(app, scene) {
  if (app.timeline === null) return app;
  const cursor = scene.slot === undefined ? find(app.timeline, scene.at) : app.cursor;
  return cursor < 0 ? app : framed(app, windowOf(app, scene, cursor));
}

/** @param {App} app @param {Scene} scene @param {number} cursor @returns {[number, number]} */
function windowOf(app, scene, cursor) {
  const timeline = /** @type {Timeline} */ (app.timeline);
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
