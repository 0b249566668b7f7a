// Slot numbers. Each epoch has its own range of them, as in paxos/_multi/messages.py.

const EPOCH_SPAN = 1e9;

/** @param {number} slot */
export const epochOf = (slot) => Math.floor(slot / EPOCH_SPAN);

/** @param {number} epoch */
export const firstSlotOf = (epoch) => epoch * EPOCH_SPAN + 1;

/** Return a slot's number within its epoch, which is its instance in a projection. @param {number} slot */
export const instanceOfSlot = (slot) => slot % EPOCH_SPAN;

/** Return `17` for slot 17 of the first epoch, and `2.17` for slot 17 of epoch 2. @param {number} slot */
export function slotName(slot) {
  return epochOf(slot) === 0 ? String(slot) : `${epochOf(slot)}.${instanceOfSlot(slot)}`;
}

/** Parse a slot's name or its full number. @param {string} name @returns {number | null} */
export function parseSlot(name) {
  const match = /^(?:(\d{1,6})\.(\d{1,9})|(\d{1,15}))$/.exec(name.trim());
  if (match === null) return null;
  return match[3] === undefined ? Number(match[1]) * EPOCH_SPAN + Number(match[2]) : Number(match[3]);
}
