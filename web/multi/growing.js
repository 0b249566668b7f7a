// A Multi-Paxos run whose log grows, or whose verdict arrives later.

/** @import {App} from "../state.js" */
/** @import {Catalogue, Line} from "../log/types.d.ts" */
/** @import {SlotView} from "./run.js" */

import * as change from "../state.js";
import { MultiLog } from "./log.js";
import { selectSlot } from "./picker.js";
import { MultiRun } from "./run.js";

/** Return the timeline of the newest slot of a run that has just started. @param {Catalogue} catalogue @param {Line[]} lines @param {any} meta @param {{verdict?: any, why?: any}} checked */
export function startRun(catalogue, lines, meta, { verdict, why }) {
  const run = new MultiRun(catalogue, new MultiLog(), meta);
  for (const line of lines) run.log.add(line);
  run.judge(verdict, why);
  return run.openNow(run.log.slotAt(Infinity));
}

/**
 * Add events to the run that is shown, and apply the latest verdict.
 * @param {App} app @param {Line[]} lines @param {{verdict?: any, why?: any}} checked
 * @param {boolean} following whether to show the newest slot @param {boolean} jumps whether to go to its last event instead of playing up to it
 * @returns {App}
 */
export function grown(app, lines, { verdict, why }, following, jumps) {
  const before = /** @type {SlotView} */ (app.timeline?.multi);
  const { run } = before;
  for (const line of lines) run.log.add(line);
  // The verdict may cite events that have only arrived now.
  run.judge(verdict, why);
  const slot = following ? run.log.slotAt(Infinity) : before.slot;
  const timeline = run.openNow(slot, app.timeline);
  const view = /** @type {SlotView} */ (timeline.multi);
  const position = Math.max(before.positionAt(app.cursor), slot === before.slot ? -1 : run.log.spanOf(slot).opened - 1);
  // A rebuilt timeline may number its messages differently.
  const kept = timeline.core === app.timeline?.core ? app : { ...app, selected: -1, hover: -1, proof: -1 };
  return change.regrown(kept, timeline, jumps ? timeline.length - 1 : view.cursorAt(position), following);
}

/**
 * Apply the verdict of a log that had none. If the run is still shown, go to its first violation.
 * @param {Parameters<typeof selectSlot>[0]} acts @param {MultiRun} run @param {any} verdict @param {any} why
 */
export async function showVerdict(acts, run, verdict, why) {
  run.judge(verdict, why);
  const { timeline, cursor } = acts.get();
  if (timeline?.multi?.run !== run) return;
  const { slot, at } = run.findings[0] ?? { slot: timeline.multi.slot, at: timeline.multi.positionAt(cursor) };
  await selectSlot(acts, slot, at);
}
