// The state of the comparison. It has no imports, because the main state module imports it.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Diff} from "../compare/align.js" */
/** @import {Shared} from "../compare/view.js" */

/**
 * @typedef {object} Side one of the two runs
 * @property {"run" | "story" | "branch" | "file" | "sandbox" | "live"} kind
 * @property {string} name
 * @property {string} title
 * @property {Timeline} timeline
 * @property {string[]} rows the raw lines of its log
 */

/** @typedef {Diff & {sides: {a: Side, b: Side}, places: Shared, worn: {a: Timeline, b: Timeline}}} Compared a diff with its runs, their shared layout, and their recoloured timelines */

export const COMPARE_FIRST = {
  /** @type {Side | null} */ a: null,
  /** @type {Side | null} */ b: null,
  /** @type {"order" | "lines"} */ by: "lines", // how events are aligned
  exact: false, // whether times count as differences, too
  /** @type {Compared | null} */ diff: null, // null until both sides are chosen and compared
  row: 0, // the row of the table at the cursor
  scale: 14, // pixels per slot
  left: 0, // the slot at the left edge
  width: 1000, // of the views in pixels
  /** @type {string | null} */ link: null, // the link that is being opened
  /** @type {string | null} */ busy: null,
  /** @type {string | null} */ trouble: null,
};
/** @typedef {typeof COMPARE_FIRST} Compare */
