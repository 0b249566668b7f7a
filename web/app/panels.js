// Decides whether a frame must render the panels or only the canvases. Panning and zooming change only
// the canvases, and while events stream in, panels are rendered at a limited rate, because their layout
// blocks the main thread.

/** @import {App} from "../state/app.js" */

import { isFollowing } from "../state/playback.js";

/** State fields that only the canvases show. */
const VIEW = new Set(["left", "scale"]);
/** State fields that change when events arrive. */
const GROWTH = new Set([...VIEW, "timeline", "cursor"]);
/** The minimum time between two renderings while a run grows, in milliseconds. */
const REST_MS = 100;

/**
 * @param {() => void} redraw asks for another frame
 * @returns {{due: (app: App) => boolean, spoil: () => void}} `due`: whether to draw the panels of this state, asked once a frame;
 *   `spoil`: draw them with the next frame, whatever has changed
 */
export function makePanels(redraw) {
  /** The state that the panels show. @type {App | null} */
  let shown = null;
  let at = 0;
  /** @type {number | undefined} */
  let later;

  /** @param {App} app */
  function due(app) {
    const now = performance.now();
    const was = shown;
    if (was !== null) {
      const changed = /** @type {(keyof App)[]} */ (Object.keys(app)).filter((name) => app[name] !== was[name]);
      if (changed.length > 0 && changed.every((name) => VIEW.has(name))) return false;
      const rest = at + REST_MS - now;
      if (rest > 0 && changed.every((name) => GROWTH.has(name)) && hasGrown(was, app)) {
        later ??= window.setTimeout(redraw, rest);
        return false;
      }
    }
    window.clearTimeout(later);
    later = undefined;
    shown = app;
    at = now;
    return true;
  }

  return { due, spoil: () => (shown = null) };
}

/** Return whether the only change is that the timeline has more events. @param {App} before @param {App} after */
function hasGrown(before, after) {
  const [was, is] = [before.timeline, after.timeline];
  if (was === null || is === null || was.core !== is.core || was.results !== is.results || is.length <= was.length) return false;
  // A step by the user is rendered at once.
  return isFollowing(after) || before.cursor === after.cursor;
}
