// When each node's disk was lost, damaged or exchanged. The reducer keeps what a node had stored,
// because a value stays chosen after a disk is lost. The views use this module to hide that state.

/** @import {Core} from "./core.js" */
/** @import {Timeline} from "./timeline.js" */
/** @import {Line} from "./types.d.ts" */

import { remembering } from "./lists.js";

/**
 * A Multi-Paxos disk is "replaced" or "restored" until its node starts; multi/replicas.js follows it from there.
 * A disk is "refused" if its node would not start from it, and no event says what happened to it.
 * @typedef {"lost" | "damaged" | "refused" | "replaced" | "restored" | "recovered" | "healthy"} Condition
 */
/** @typedef {{at: number, node: string, condition: Condition}} Change */

export const CONDITION_EVENTS = new Set(["fault_applied", "disk_changed", "node_started", "node_exited"]);

/** Return what an event says about a disk, if anything. @param {Line} line @returns {Omit<Change, "at"> | null} */
export function conditionIn(line) {
  const { event, of: node } = line;
  if (event === "node_started")
    return { node: line.node, condition: line.votes === false && line.protocol !== "multi" ? "recovered" : "healthy" };
  if (event === "disk_changed" && line.change !== "kept")
    return { node, condition: line.change === "restored" ? "restored" : "replaced" };
  if (event === "fault_applied" && line.fault === "disk_fault" && ["lose", "corrupt"].includes(line.detail?.fault))
    return { node: line.targets[0], condition: line.detail.fault === "lose" ? "lost" : "damaged" };
  if (event === "node_exited" && line.error !== undefined) return { node, condition: "refused" };
  const found = event === "node_exited" ? /its disk is (lost|damaged)/.exec(line.reason) : null;
  return found && { node, condition: /** @type {Condition} */ (found[1]) };
}

const indexOf = remembering((/** @type {Core} */ _core) => ({ count: 0, changes: /** @type {Change[]} */ ([]) }));

/** @param {Change[]} changes @param {string} node @param {number} cursor */
const conditionAfter = (changes, node, cursor) =>
  changes.findLast((one) => one.node === node && one.at <= cursor)?.condition ?? "healthy";

/** Return the changes of all disks, in order. @param {Timeline} timeline */
export function diskChanges({ core }) {
  const index = indexOf(core);
  for (; index.count < core.count; index.count += 1) {
    const at = index.count;
    if (!CONDITION_EVENTS.has(core.eventAt(at))) continue;
    const line = core.lineAt(at);
    if (line === undefined) break;
    const found = conditionIn(line);
    if (found === null) continue;
    const before = conditionAfter(index.changes, found.node, at);
    const isExplained = found.condition === "refused" && (before === "lost" || before === "damaged");
    if (found.condition !== before && !isExplained) index.changes.push({ ...found, at });
  }
  return index.changes;
}

/** @param {Timeline} timeline @param {string} node @param {number} cursor @returns {Condition} */
export const diskCondition = (timeline, node, cursor) => conditionAfter(diskChanges(timeline), node, cursor);

/** Return whether the state that a node last reported can no longer be read from its disk. @param {Condition} condition */
export const isStateGone = (condition) => condition !== "healthy" && condition !== "recovered";
