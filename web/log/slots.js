// The names of slots, as in paxos/events/multi/slots.py. The fuzzer's short epochs have short numbers, which stay as they are.

import { EPOCH_SLOT_COUNT } from "./epochs.js";
import { logWords } from "./words.js";

/** Return the number in a slot's name, which is its instance in a projection. @param {number} slot */
export const instanceOfSlot = (slot) => slot % EPOCH_SLOT_COUNT;

/** Return the epoch in a slot's name. @param {number} slot */
export const epochInName = (slot) => Math.floor(slot / EPOCH_SLOT_COUNT);

/** Return what follows the word "slot" in a sentence: `17`, or `17 of epoch 2`. @param {number} slot */
export function slotInWords(slot) {
  const epoch = epochInName(slot);
  return epoch === 0 ? String(slot) : `${instanceOfSlot(slot)} of epoch ${epoch}`;
}

/**
 * Name the point in the log that a store has reached: `slot 17`, or `the start of epoch 2`. Number 0 of an epoch is
 * not a slot, but the point before its first one.
 * @param {number} slot
 */
export const reachedInWords = (slot) =>
  instanceOfSlot(slot) === 0 ? logWords.epochStart(epochInName(slot)) : `slot ${slotInWords(slot)}`;

/** Return `17` for slot 17 of the first epoch, and `e2:17` for slot 17 of epoch 2. @param {number} slot */
export function slotName(slot) {
  const epoch = epochInName(slot);
  return epoch === 0 ? String(slot) : `e${epoch}:${instanceOfSlot(slot)}`;
}

/** Parse `e2:17`, the full number, or `2.17` as version 0.3 wrote it. @param {string} name @returns {number | null} */
export function parseSlot(name) {
  const match = /^(?:(?:e(\d{1,6}):|(\d{1,6})\.)(\d{1,9})|(\d{1,15}))$/.exec(name.trim());
  if (match === null) return null;
  return match[4] === undefined ? Number(match[1] ?? match[2]) * EPOCH_SLOT_COUNT + Number(match[3]) : Number(match[4]);
}

/** Replace the full slot numbers in a logged text by their names. @param {string} text */
export const withSlotNames = (text) =>
  text.replace(/\b(slot|is at) (\d{10,15})\b/g, (_, before, slot) => `${before} ${slotName(Number(slot))}`);
