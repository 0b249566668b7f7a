// The epoch of a slot, as in paxos/events/multi/epochs.py.

/** @import {Line} from "./types.d.ts" */

/** The length of an epoch, unless `node_started` lists a lower one. */
export const EPOCH_SLOT_COUNT = 1e9;

/** The division of a cluster's slots into epochs of equal length. */
export class Epochs {
  constructor() {
    this.slotCount = EPOCH_SLOT_COUNT;
  }

  /** Take the next event, which may give the length. @param {Line} line */
  add({ event, limits }) {
    const slotCount = event === "node_started" ? limits?.epoch_slot_count : undefined;
    if (Number.isSafeInteger(slotCount) && slotCount >= 2) this.slotCount = slotCount;
  }

  /** @param {number} slot */
  of(slot) {
    return Math.floor(slot / this.slotCount);
  }

  /** Return the number before an epoch's first slot. It has a store, but never a value. @param {number} epoch */
  startOf(epoch) {
    return epoch * this.slotCount;
  }

  /** Return whether a number is the one before an epoch's first slot. @param {number} slot */
  isStart(slot) {
    return slot % this.slotCount === 0;
  }

  /** Return the slot that follows a slot, in the next epoch if its own is full. @param {number} slot */
  slotAfter(slot) {
    return this.isStart(slot + 1) ? slot + 2 : slot + 1;
  }
}
