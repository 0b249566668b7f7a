// The state of the welcome card, and its transitions.

/** @import {App} from "./app.js" */

/** Whether the welcome card is on the screen. @param {App} app */
export function showsWelcome(app) {
  if (app.welcome !== "fresh" && app.welcome !== "touched") return false;
  // An open guide replaces the card, and an open sheet covers the run that it describes.
  return app.mode === "story" && app.learn.page === null && app.sheet === null;
}

/** Whether the card comes before the run. The details need that room, so they have it below the caption. @param {App} app */
export function leadsWithWelcome(app) {
  return showsWelcome(app) && !app.details;
}

/** Close the card for good, and stop hiding later events. @param {App} app @returns {App} */
export function welcomed(app) {
  return app.welcome === null ? app : { ...app, welcome: null, future: true };
}

/** Record that the user has taken over playback. @param {App} app @returns {App} */
export function touched(app) {
  return app.welcome === "fresh" ? { ...app, welcome: "touched" } : app;
}
