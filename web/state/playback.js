// The states of playback, and every transition between them. No other file sets `app.playback`.
//
// | State     | The cursor                                       | Ends by itself                          |
// |-----------|--------------------------------------------------|-----------------------------------------|
// | paused    | stays where it is                                | never                                   |
// | playing   | advances, and waits while each caption is read   | at the last event, or at a violation    |
// | seeking   | advances to the event `to`                       | at that event, or at a violation        |
// | following | keeps up with the newest event of a live run     | never                                   |
//
// The page says "Live" only in the state `following`. cursor.js moves the cursor.

/** @import {App} from "./app.js" */

/**
 * @typedef {object} Playback
 * @property {"paused" | "playing" | "seeking" | "following"} state
 * @property {number} to the event at which seeking ends; beyond the last event for the end of a Multi-Paxos run.
 *   Infinity in the other states.
 */

/** @type {Playback} */
export const PAUSED = { state: "paused", to: Infinity };
/** @type {Playback} */
const PLAYING = { state: "playing", to: Infinity };
/** @type {Playback} */
const FOLLOWING = { state: "following", to: Infinity };

/** @param {Pick<App, "playback">} app */
export const isFollowing = ({ playback }) => playback.state === "following";

/** @param {Pick<App, "playback">} app */
export const isSeeking = ({ playback }) => playback.state === "seeking";

/** Return whether past events are being played, to the end or to an event. @param {Pick<App, "playback">} app */
export const isPlaying = (app) => app.playback.state === "playing" || isSeeking(app);

/** Return whether the run has a present to follow. A watched scenario is played like a recorded run. @param {App} app */
const hasPresent = ({ mode, live }) => mode === "live" && live.watched === null;

/** The user pauses, or chooses a moment. @param {App} app @returns {App} */
export function paused(app) {
  return { ...app, playback: PAUSED };
}

/** The user turns to something else, such as a menu or another section. Following goes on. @param {App} app @returns {App} */
export function interrupted(app) {
  return isPlaying(app) ? paused(app) : app;
}

/** The user presses Play. @param {App} app @returns {App} */
export function started(app) {
  return { ...app, playback: PLAYING };
}

/** Play up to an event. @param {App} app @param {number} to @returns {App} */
export function sought(app, to) {
  return { ...app, playback: { state: "seeking", to } };
}

/** Follow a live run from the cursor on. Any other run pauses. @param {App} app @returns {App} */
export function wentLive(app) {
  return hasPresent(app) ? { ...app, playback: FOLLOWING } : paused(app);
}

/** The cursor has reached the last event, or the one that was sought. @param {App} app @returns {App} */
export function arrived(app) {
  return isSeeking(app) || app.playback.state === "paused" ? paused(app) : wentLive(app);
}

/**
 * Playback has entered another Multi-Paxos slot, whose events have other indexes.
 * @param {App} app @param {number} length of that slot's timeline @returns {App}
 */
export function slotEntered(app, length) {
  return isSeeking(app) ? sought(app, length) : app;
}
