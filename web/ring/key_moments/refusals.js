// The key moments at which a node refuses something: an Accept, or to start from its disk. A growing
// run is scanned once, mostly in the index columns, because its events may not be loaded.

/** @import {Core} from "../../log/core.js" */
/** @import {Timeline} from "../../log/timeline.js" */
/** @import {EventMoment} from "./key_moment.js" */

import { remembering } from "../../log/lists.js";

/** @typedef {{at: number, kind: "rejected" | "refused"}} Refusal */

const EXIT_STATE_REFUSED = 3;
/** Rejections in a row become one key moment if they concern at least this many broadcasts. */
const MIN_FOLDED_BROADCASTS = 3;

const indexOf = remembering((/** @type {Core} */ _core) => ({
  count: 0,
  refusals: /** @type {Refusal[]} */ ([]),
  /**
   * The broadcast of the Accept that each node is answering, or null for a Prepare.
   * @type {Map<string, number | null>}
   */
  answering: new Map(),
  /** The broadcast that each rejection answers, by the rejection's event. @type {Map<number, number>} */
  broadcasts: new Map(),
  /** The first rejection of each broadcast. @type {Map<number, number>} */
  firstRejections: new Map(),
}));

/** Return the refusals, in order. @param {Timeline} timeline @returns {Refusal[]} */
export function refusalsOf(timeline) {
  const { core } = timeline;
  const index = indexOf(core);
  for (; index.count < timeline.length; index.count += 1) {
    const at = index.count;
    const event = core.eventAt(at);
    if (event === "prepare_received" || event === "accept_received") {
      const acceptAt = event === "accept_received" ? timeline.causeOf(at) : null;
      index.answering.set(timeline.nodeOf(at), acceptAt === null ? null : timeline.head[acceptAt]);
    } else if (event === "nack_sent") {
      const broadcast = index.answering.get(timeline.nodeOf(at)) ?? null;
      if (broadcast === null) continue;
      index.refusals.push({ at, kind: "rejected" });
      index.broadcasts.set(at, broadcast);
      if (!index.firstRejections.has(broadcast)) index.firstRejections.set(broadcast, at);
    } else if (event === "node_exited" && core.lineAt(at)?.exit_code === EXIT_STATE_REFUSED)
      index.refusals.push({ at, kind: "refused" });
  }
  return index.refusals;
}

/**
 * Fold each long row of rejections into one key moment, which playback passes over in one step. Of the other
 * rejections, keep only the first of each broadcast.
 * @param {Timeline} timeline @param {EventMoment[]} moments in order, with one for each rejection
 * @returns {EventMoment[]}
 */
export function withFoldedRejections(timeline, moments) {
  const { broadcasts, firstRejections } = indexOf(timeline.core);
  const broadcastOf = (/** @type {EventMoment} */ { at }) => /** @type {number} */ (broadcasts.get(at));
  return rowsOf(timeline, moments).flatMap((row) => {
    if (row[0].kind !== "rejected") return row;
    if (new Set(row.map(broadcastOf)).size < MIN_FOLDED_BROADCASTS)
      return row.filter((moment) => firstRejections.get(broadcastOf(moment)) === moment.at);
    const last = row[row.length - 1].at;
    const nodes = [...new Set(row.map(({ at }) => timeline.nodeOf(at)))].sort();
    return { ...row[0], stopAt: last, nodes, repeats: { count: row.length, first: row[0].at, last, end: last } };
  });
}

/**
 * Group the rejections that follow each other. Any other key moment is alone.
 * @param {Timeline} timeline @param {EventMoment[]} moments
 */
function rowsOf(timeline, moments) {
  /** @type {EventMoment[][]} */
  const rows = [];
  for (const moment of moments) {
    const row = rows.at(-1);
    const isNext = moment.kind === "rejected" && row?.[0].kind === "rejected";
    // Playback must not pass over its visit to another Multi-Paxos slot.
    if (isNext && (timeline.multi?.lastBeforeExit(row[0].at) ?? Infinity) >= moment.at) row.push(moment);
    else rows.push([moment]);
  }
  return rows;
}
