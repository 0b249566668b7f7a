// The views of a Multi-Paxos run in the sandbox, where a command may be given at any event of the log.

/** @import {MultiLog} from "./log.js" */
/** @import {MultiRun, SlotView} from "./run.js" */

export { parseSlot } from "../log/slots.js";

const ABOUT_A_SLOT =
  /^(?:multi_(?:prepare|accept)_sent|multi_(?:prepare|promise|accept|accepted|nack)_received|slot_(?:opened|learned))$/;
/** How many events after a command are searched for its slot. */
const SEARCHED_COUNT = 2000;

/**
 * Return the first slot on which the nodes work from a position on, or null if there is none.
 * @param {MultiLog} log @param {number} position
 */
export function slotFrom(log, position) {
  for (let at = Math.max(position, 0); at < Math.min(position + SEARCHED_COUNT, log.length); at += 1) {
    const { event, slot, message, instance } = log.event(at);
    if (ABOUT_A_SLOT.test(event)) return /** @type {number} */ (slot);
    if (message !== undefined && log.bySlot.has(instance)) return /** @type {number} */ (instance);
  }
  return null;
}

/**
 * Build the timeline of a slot, with a cursor that stands exactly for a position.
 * @param {MultiRun} run @param {number} position @param {number | null} [slot] by default the slot that playback shows there
 */
export function viewAt(run, position, slot) {
  const at = Math.min(Math.max(position, 0), run.log.length - 1);
  const timeline = run.openNow(slot ?? run.log.route.slotAt(at), null, at);
  return { timeline, cursor: /** @type {SlotView} */ (timeline.multi).cursorAt(at) };
}
