// Where each incarnation of a node starts, becomes ready and ends in a log.

/** @import {Core} from "./core.js" */

import { addTo, remembering } from "./lists.js";

/**
 * @typedef {object} Incarnation
 * @property {number} first its first event in this log
 * @property {number} ready its `node_ready`, or Infinity
 * @property {number} last its last event so far
 */

const indexOf = remembering((/** @type {object} */ _log) => ({
  count: 0,
  byNode: /** @type {Map<string, Incarnation[]>} */ (new Map()),
}));

/**
 * Return a node's incarnations, in order. Only new events are scanned.
 * @param {Pick<Core, "count" | "eventAt" | "nodeAt">} source @param {string} node
 * @param {object} [log] identifies the log, if `source` is only a temporary view of it
 */
export function incarnationsOf(source, node, log = source) {
  const index = indexOf(log);
  for (; index.count < source.count; index.count += 1) {
    const [at, name, event] = [index.count, source.nodeAt(index.count), source.eventAt(index.count)];
    const current = index.byNode.get(name)?.at(-1);
    if (current === undefined || event === "node_started")
      addTo(index.byNode, name, { first: at, ready: Infinity, last: at });
    else {
      current.last = at;
      if (event === "node_ready") current.ready = at;
    }
  }
  return index.byNode.get(node) ?? [];
}

/**
 * Return the position whose state is shown for a node. A start and the reading of the disk take several
 * events, but are shown as one moment.
 * @param {Incarnation[]} incarnations @param {number} at
 */
export function afterRecovery(incarnations, at) {
  const ready = incarnations.findLast(({ first }) => first <= at)?.ready ?? Infinity;
  return ready === Infinity ? at : Math.max(ready, at);
}
