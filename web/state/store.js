// The store: holds the current state and schedules rendering.

/** @import {App} from "./app.js" */

/**
 * @typedef {object} Store
 * @property {() => App} get the present state
 * @property {(step: (app: App) => App) => void} update change it; it is drawn with the next frame
 */

/**
 * @param {App} first @param {(app: App) => void} draw called once a frame at most, and not while nothing changes
 * @param {(app: App) => App} settle applied after every change
 * @returns {Store}
 */
export function makeStore(first, draw, settle) {
  let app = first;
  let waiting = false;
  return {
    get: () => app,
    update(step) {
      app = settle(step(app));
      if (waiting) return;
      waiting = true;
      requestAnimationFrame(() => {
        waiting = false;
        draw(app);
      });
    },
  };
}
