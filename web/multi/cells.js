// The contents of the grid at one position of the log, for a window of slots. No DOM access.

/** @import {Mark} from "./replicas.js" */
/** @import {MultiLog} from "./log.js" */

import { NO_BALLOT } from "../log/lines.js";
import { countWhile } from "../log/lists.js";
import { styleOf } from "../log/values.js";
import { batchStyles } from "./batches.js";
import { slotName } from "../log/slots.js";

/** @typedef {{name: string, colour: number}} Shown a batch; `colour` is an index for `colourAt` */
/**
 * @typedef {object} Cell
 * @property {Mark["state"] | "empty" | "snapshot" | "gap" | "chosen" | "conflict"} state
 * @property {Shown[]} batches
 * @property {string} [ballot]
 * @property {{count: number, isAll: boolean}} [failures] the applied writes whose comparison failed
 */
/**
 * @typedef {object} Column
 * @property {number} slot for folded slots, the last one
 * @property {string} name
 * @property {boolean} isFolded whether it stands for all the slots that every node has compacted
 * @property {boolean} followsUpkeep whether slots with only renewals and pulses are left out before it
 * @property {boolean} endsEpoch whether the next column belongs to a later epoch
 * @property {boolean} isSkipped whether it lies behind the end of its epoch, and so is never applied
 */

/**
 * Return the slots that get a column. Of consecutive slots with only renewals and pulses, that is the latest one at a position.
 * @param {MultiLog} log @param {number} at @param {number} selected
 */
function slotsWithColumns({ replicas, slots, bySlot, earlierSlots }, at, selected) {
  if (!replicas.hasUpkeep) return slots;
  const isOpened = (/** @type {number} */ slot) => earlierSlots.has(slot) || (bySlot.get(slot)?.[0] ?? Infinity) <= at;
  const isReplaced = (/** @type {number} */ slot) =>
    isOpened(slot) ? replicas.isUpkeep(slot + 1) && isOpened(slot + 1) : replicas.isUpkeep(slot - 1);
  return slots.filter((slot) => slot === selected || !replicas.isUpkeep(slot) || !isReplaced(slot));
}

/**
 * Return the columns of a window that includes the selected slot.
 * @param {MultiLog} log @param {string[]} members @param {number} at
 * @param {{selected: number, count: number, start: number}} view `start`: the index among all columns at which the last window began
 * @returns {{columns: Column[], start: number}}
 */
export function columnsAt(log, members, at, { selected, count, start }) {
  const { replicas } = log;
  const { epochs } = replicas;
  const slots = slotsWithColumns(log, at, selected);
  const rankOf = (/** @type {number} */ slot) => countWhile(slots.length, (index) => slots[index] < slot);
  const compacted = Math.min(...members.map((node) => replicas.nodeAt(node, at).compacted));
  const foldedCount = selected > compacted ? rankOf(compacted + 1) : 0;
  // The folded block takes the place of its last slot.
  const least = Math.max(foldedCount - 1, 0);
  const rank = rankOf(selected);
  // The window moves only as far as needed to show both neighbours of the selected slot.
  const first = Math.max(Math.min(Math.max(start, rank + 2 - count), rank - 1, slots.length + 1 - count), least);
  const shown = slots.slice(first, first + count);
  if (!shown.includes(selected)) shown.splice(rank - first, 0, selected);
  // Empty slots follow the last one, in the epoch that the log has reached.
  const base = replicas.epochStarts.at(-1)?.epoch ?? 0;
  while (shown.length < count)
    shown.push(epochs.slotAfter(Math.max(shown[shown.length - 1], log.slots.at(-1) ?? 0, epochs.startOf(base))));
  const columns = shown.slice(0, count).map((slot, index) => {
    const isFolded = index === 0 && first === least && foldedCount > 1;
    const end = replicas.epochEndAt(slot, at);
    const name = isFolded ? `${slotName(log.slots[0])}–${slotName(slot)}` : slotName(slot);
    const followsUpkeep = !isFolded && replicas.isUpkeep(slot - 1) && slots[rankOf(slot - 1)] !== slot - 1;
    const next = shown[index + 1] ?? slots[first + count] ?? slot;
    return {
      slot,
      name,
      isFolded,
      followsUpkeep,
      endsEpoch: end !== null && epochs.of(next) > epochs.of(slot),
      isSkipped: !isFolded && end !== null && slot > end,
    };
  });
  return { columns, start: first };
}

/**
 * Return the row of chosen batches and the row of each node.
 * @param {MultiLog} log @param {string[]} members @param {number} at @param {Column[]} columns
 */
export function rowsAt({ replicas, stores }, members, at, columns) {
  const nodes = members.map((node) => ({ node, ...replicas.nodeAt(node, replicas.afterRecovery(node, at)) }));
  const highest = replicas.highestChosenAt(at);
  const slots = columns.map((column) => {
    const batches = replicas.batchesOf(column.slot);
    const styles = batchStyles(batches);
    const shown = (/** @type {number} */ index) => ({
      name: batches[index].name,
      colour: styleOf(styles, batches[index].name).index,
    });
    return { ...column, shown, marks: replicas.marksOf(column.slot, at) };
  });
  const outcome = (/** @type {Mark | undefined} */ mark) => {
    const failures = mark?.state === "applied" && mark.at >= 0 ? stores.failuresAt(mark.node, mark.at) : null;
    return failures === null ? {} : { failures };
  };
  const chosen = slots.map(
    /** @returns {Cell} */ ({ slot, isFolded, isSkipped, shown, marks }) => {
      const batches = isFolded ? [] : replicas.chosenAt(slot, at).map(shown);
      if (batches.length > 1) return { state: "conflict", batches };
      if (batches.length === 1) {
        const applied = marks.find(({ state, batch }) => state === "applied" && shown(batch).name === batches[0].name);
        return { state: "chosen", batches, ...outcome(applied) };
      }
      if (nodes.some(({ compacted }) => slot <= compacted) && !isSkipped) return { state: "snapshot", batches };
      // A slot that a node has applied holds up no later slot. Its votes may be in an earlier part of the run.
      const isOpen = !isSkipped && !marks.some(({ state }) => state === "applied");
      const isPassed = slot < highest && replicas.epochs.of(slot) === replicas.epochs.of(highest);
      return { state: isPassed && isOpen ? "gap" : "empty", batches };
    },
  );
  const rows = nodes.map((state) => {
    const cells = slots.map(
      /** @returns {Cell} */ ({ slot, marks, shown }) => {
        if (slot <= state.compacted) return { state: "snapshot", batches: [] };
        const all = state.at > at ? replicas.marksOf(slot, state.at) : marks;
        const own = all.filter((mark) => mark.node === state.node && mark.at > state.startedAt);
        const mark = own.findLast((one) => one.state !== "accepted") ?? own.at(-1);
        return mark === undefined
          ? { state: "empty", batches: [] }
          : {
              state: mark.state,
              batches: [shown(mark.batch)],
              ...(mark.state === "accepted" ? { ballot: mark.ballot } : outcome(mark)),
            };
      },
    );
    const promise =
      state.promised === NO_BALLOT
        ? null
        : { ballot: state.promised, from: Math.max(state.promisedFrom, state.compacted + 1) };
    return { node: state.node, leads: state.leads, replaced: state.replaced, promise, cells };
  });
  return { chosen, rows };
}
