// A Multi-Paxos run whose log grows, or whose verdict arrives later.

/** @import {App} from "../state/app.js" */
/** @import {Catalogue, Line} from "../log/types.d.ts" */
/** @import {SlotView} from "./run.js" */

import * as change from "../state/app.js";
import { isFollowing } from "../state/playback.js";
import { MultiLog } from "./log.js";
import { selectSlot } from "./picker.js";
import { MultiRun } from "./run.js";

/** Playback skips to the newest slot when it would have to change slots more often than this to get there. */
const MAX_STOPS_BEHIND = 12;

/**
 * Return the timeline of the newest slot of a run that has just started.
 * @param {Catalogue} catalogue
 * @param {Line[]} lines
 * @param {any} meta
 * @param {{verdict?: any, why?: any}} checked
 */
export function startRun(catalogue, lines, meta, { verdict, why }) {
  const run = new MultiRun(catalogue, new MultiLog(), meta);
  for (const line of lines) run.log.add(line);
  run.judge(verdict, why);
  return run.openNow(run.log.route.slotAt(Infinity));
}

/**
 * Add events to the run that is shown, and apply the latest verdict.
 * @param {App} app @param {Line[]} lines @param {{verdict?: any, why?: any}} checked
 * @returns {App}
 */
export function grown(app, lines, { verdict, why }) {
  const following = isFollowing(app);
  const before = /** @type {SlotView} */ (app.timeline?.multi);
  const { run } = before;
  const moment = before.momentAt(app.cursor);
  for (const line of lines) run.log.add(line);
  // The verdict may cite events that have only arrived now.
  run.judge(verdict, why);
  const { route } = run.log;
  const skips = following && route.countAfter(moment) > MAX_STOPS_BEHIND;
  const { slot, at } = (skips && !app.staysInSlot ? route.stops.at(-1) : undefined) ?? {
    // Until the first request, the slot to show depends on the disks that the nodes have reported so far.
    slot: following && !app.staysInSlot && route.stops.length === 0 ? route.firstSlot : before.slot,
    at: moment,
  };
  const position = Math.max(at, moment);
  const timeline = run.openNow(slot, app.timeline, position);
  const cursor = /** @type {SlotView} */ (timeline.multi).cursorAt(position);
  return change.regrown({ ...app, slotWanted: skips ? null : app.slotWanted }, timeline, cursor, following);
}

/**
 * Apply the verdict of a log that had none. If the run is still shown, go to its main violation.
 * @param {Parameters<typeof selectSlot>[0]} acts @param {MultiRun} run @param {any} verdict @param {any} why
 */
export async function showVerdict(acts, run, verdict, why) {
  run.judge(verdict, why);
  const { timeline, cursor } = acts.get();
  if (timeline?.multi?.run !== run) return;
  const { slot, at } = run.opening() ?? { slot: timeline.multi.slot, at: timeline.multi.momentAt(cursor) };
  await selectSlot(acts, slot, at);
}
