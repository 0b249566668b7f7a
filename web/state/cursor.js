// How playback moves the cursor in each of the states of playback.js. The timers are in
// app/playing.js and ring/time.js.

/** @import {App} from "./app.js" */

import { violationAfter } from "../log/timeline.js";
import { isAtEnd, isStaged, moved, regrown, rewound, slotExit, stepped, stopsTo, turned } from "./app.js";
import { shownChallenge } from "./challenges.js";
import { arrived, interrupted, isFollowing, isPlaying, paused, sought, started, wentLive } from "./playback.js";

/** Return whether the picture advances by itself: during playback, or while it catches up with a live run. @param {App} app */
export function isAdvancing(app) {
  return isPlaying(app) || (isFollowing(app) && app.timeline !== null && !isAtEnd(app));
}

/** Play or pause. At the end, playing starts from the beginning. @param {App} app @returns {App} */
export function playToggled(app) {
  if (app.timeline === null) return app;
  if (isAdvancing(app)) return paused(app);
  return started(isAtEnd(app) ? rewound(app) : app);
}

/**
 * Start to play up to an event.
 * @param {App} app @param {number} to
 * @param {boolean} keepsSlot otherwise the end of a Multi-Paxos slot stands for the end of the run
 * @returns {App}
 */
export function playedTo(app, to, keepsSlot) {
  const goesOn = !keepsSlot && to + 1 === app.timeline?.length && slotExit(app) !== null;
  if (goesOn) return sought(app, to + 1);
  return stopsTo(app, to) > 0 ? sought(app, to) : interrupted(app);
}

/** Advance playback by one tick. @param {App} app @param {boolean} jump whether to step by key moments @returns {App} */
export function played(app, jump) {
  return reached(app, (jump ? turned(app, 1) : stepped(app, 1)).cursor);
}

/**
 * Advance playback to an event. It stops at the end, at the event that is sought and at a violation.
 * @param {App} app @param {number} at @returns {App}
 */
export function reached(app, at) {
  if (app.timeline === null || app.slotWanted !== null) return app;
  const end = Math.min(app.timeline.length - 1, app.playback.to);
  // Playback to the end of a Multi-Paxos run changes slots on the way.
  const exit = app.playback.to > end ? slotExit(app) : null;
  if (exit !== null && (at > exit.cursor || app.cursor === end)) {
    const last = rushed(app, exit.cursor);
    const goesOn = last.cursor === exit.cursor && last.playback === app.playback;
    return goesOn ? { ...last, slotWanted: { slot: exit.slot, at: exit.at } } : last;
  }
  if (exit !== null) return rushed(app, at);
  const next = rushed(app, Math.min(at, end));
  return at >= end ? arrived(next) : next;
}

/** Jump to an event, but stop at the first violation on the way. @param {App} app @param {number} to @returns {App} */
export function rushed(app, to) {
  // A challenge's goal, such as two chosen values, often comes after the first violation.
  if (isStaged(app) && shownChallenge(app)?.guide) return moved(app, to);
  const wrong = app.timeline === null ? Infinity : violationAfter(app.timeline, app.cursor, app.instance);
  if (wrong > to) return moved(app, to);
  // Show the verdict, unless the user is giving sandbox commands.
  const panel = app.mode === "sandbox" && app.panel === "do" ? app.panel : "verdict";
  return { ...interrupted(moved(app, wrong)), panel };
}

/** Jump to the newest event, and follow the run from there if it is live. @param {App} app @returns {App} */
export function skippedToNow(app) {
  return atNewest(wentLive(app));
}

/**
 * Keep a run that is followed at its newest event, unless an animation is on its way there.
 * The store applies this after every change, so it holds whichever view the user opens, and when.
 * @param {App} app @param {boolean} isMotionReduced @returns {App}
 */
export function keptLive(app, isMotionReduced) {
  if (!isFollowing(app) || isAtNewest(app)) return app;
  // At the end of a Multi-Paxos slot the ring has nothing to play, but other slots may have newer events.
  const isAnimated = isStaged(app) && !isMotionReduced && !isAtEnd(app);
  return isAnimated ? app : atNewest(app);
}

/** @param {App} app */
function isAtNewest(app) {
  const view = app.timeline?.multi;
  if (!view) return app.timeline === null || isAtEnd(app);
  const { route, length } = view.run.log;
  const isInNewestSlot = app.staysInSlot || view.slot === route.slotAt(Infinity);
  return isInNewestSlot && isAtEnd(app) && view.momentAt(app.cursor) >= length - 1;
}

/** @param {App} app @returns {App} */
function atNewest(app) {
  if (app.timeline === null) return app;
  const view = app.timeline.multi;
  if (!view) return regrown(app, app.timeline, app.timeline.length - 1, true);
  const { log } = view.run;
  const slot = app.staysInSlot ? view.slot : log.route.slotAt(Infinity);
  const timeline = view.run.openNow(slot, app.timeline, log.length - 1);
  return regrown({ ...app, slotWanted: null }, timeline, timeline.length - 1, true);
}
