// The views of a Multi-Paxos run in the sandbox, where a command may be given at any event of the log.

/** @import {MultiLog} from "./log.js" */
/** @import {MultiRun, SlotView} from "./run.js" */

export { parseSlot } from "./slots.js";

const ABOUT_A_SLOT = /^(?:multi_(?:prepare|accept)_sent|multi_(?:prepare|promise|accept|accepted|nack)_received|slot_(?:opened|learned))$/;
/** How many events after a command are searched for its slot. */
const SEARCHED_COUNT = 2000;

/** Return the first slot on which the nodes work from a position on, or null if there is none. @param {MultiLog} log @param {number} position */
export function slotFrom(log, position) {
  for (let at = Math.max(position, 0); at < Math.min(position + SEARCHED_COUNT, log.length); at += 1) {
    const { event, slot, message, instance } = log.event(at);
    if (ABOUT_A_SLOT.test(event)) return /** @type {number} */ (slot);
    if (message !== undefined && log.bySlot.has(instance)) return /** @type {number} */ (instance);
  }
  return null;
}

/**
 * Build the view of a slot, with its cursor exactly at a position. The view also has the run's last event,
 * so that playing any slot to its end reaches the end of the run, where the next command is appended.
 * @param {MultiRun} run @param {number} position @param {number} end the position of the last event that does not close the log
 * @param {number | null} [slot] by default the slot that was opened last at `position`
 */
export function viewAt(run, position, end, slot) {
  const at = Math.min(Math.max(position, 0), run.log.length - 1);
  run.anchors = [at, end];
  const timeline = run.openNow(slot ?? run.log.slotAt(at));
  return { timeline, cursor: /** @type {SlotView} */ (timeline.multi).cursorAt(at) };
}
