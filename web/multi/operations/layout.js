// Selects the operations around a moment, and places their bars.
//
// The horizontal axis shows the order of calls and replies, not clock time: the nodes' clocks are not
// comparable, and one timeout would squeeze all other bars. Two bars overlap exactly if the calls did.

/** @import {History, Operation} from "./history.js" */

import { NEVER } from "./history.js";

/** The selection moves in steps of this many operations, so that the bars do not shift at every call. */
const STEP_COUNT = 12;
const WINDOW_COUNT = 4 * STEP_COUNT;
/** The most operations that are added because they began before the window and reach into it. */
const MAX_EARLIER_COUNT = 32;
/** The least distance between two calls or replies, in the unit of the bars' widths. */
const GAP = 0.7;

/**
 * Return a bounded number of operations around a position, in the order of their calls.
 * @param {History} history @param {number} position
 */
export function operationsAround(history, position) {
  const all = history.operations;
  const wanted = (Math.ceil(history.calledBy(position) / STEP_COUNT) + 1) * STEP_COUNT - WINDOW_COUNT;
  const first = Math.max(Math.min(wanted, all.length - WINDOW_COUNT), 0);
  const inWindow = all.slice(first, first + WINDOW_COUNT);
  const earlier =
    first === 0 ? [] : history.inProgressAt(all[first].start).sort((one, other) => one.start - other.start);
  return [...earlier.slice(-MAX_EARLIER_COUNT), ...inWindow];
}

/**
 * Place bars so that each is at least as wide as its label.
 * @param {Operation[]} operations @param {number} moment a position @param {(operation: Operation) => number} widthOf
 * @returns {{width: number, x: (position: number) => number, now: number}} `x` maps the start or end of one of the operations
 */
export function placed(operations, moment, widthOf) {
  const positions = [...new Set(operations.flatMap(({ start, end }) => [start, end]))].sort(
    (one, other) => one - other,
  );
  /** @type {Map<number, number>} */
  const xs = new Map();
  const x = (/** @type {number} */ position) => xs.get(position) ?? 0;
  let last = 0;
  for (const position of positions) {
    const ending = operations.filter(({ end }) => end === position);
    last = Math.max(last + GAP, ...ending.map((operation) => x(operation.start) + widthOf(operation)));
    xs.set(position, last);
  }
  const width = last + GAP;
  const [before, after] = [positions.findLast((one) => one <= moment), positions.find((one) => one > moment)];
  const [left, right] = [before === undefined ? 0 : x(before), after === undefined ? width : x(after)];
  // A pending bar ends at the moment's marker if nothing is known to happen later.
  const now = after === NEVER ? right : before === moment ? left : (left + right) / 2;
  return { width, x, now };
}
