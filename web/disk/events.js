// The logged events that concern each node's disk. For Multi-Paxos they come from the whole log, not
// from the selected slot, so all positions here are those of the real log.

/** @import {Core} from "../log/core.js" */
/** @import {Condition} from "../log/disk_conditions.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line} from "../log/types.d.ts" */
/** @import {Source} from "../log/unsynced.js" */
/** @import {MultiLog} from "../multi/log.js" */

import { CONDITION_EVENTS, conditionIn } from "../log/disk_conditions.js";
import { remembering } from "../log/lists.js";

/**
 * @typedef {object} DiskEvents
 * @property {number[]} positions
 * @property {number[]} resets the events that discard all earlier records
 * @property {Condition | null} condition after the last event; null if no event has shown it
 */

const LISTED = new Set([
  "state_persisted",
  "value_learned",
  "multi_persisted",
  "multi_round_persisted",
  "checkpoint_persisted",
  "multi_recovered",
  "node_ready",
  "tail_cut",
  "power_lost",
  "failpoint_hit",
]);
const KEEPS_RECORDS = new Set(["healthy", "damaged", "refused"]);
const MAX_LOADED_COUNT = 2000;

/** The events that were requested from a long Multi-Paxos log. */
const loadedOf = remembering((/** @type {MultiLog} */ _) => /** @type {Map<number, Line | undefined>} */ (new Map()));

/** @param {Timeline} timeline @returns {Source} */
export function sourceOf({ core, multi }) {
  if (multi === null) return core;
  const { log } = multi.run;
  const { lines, events, nodes } = log.times;
  const loaded = loadedOf(log);
  const load = (/** @type {number} */ at) => {
    if (loaded.size >= MAX_LOADED_COUNT) loaded.clear();
    loaded.set(at, undefined);
    log.read([at]).then(
      ([line]) => {
        loaded.set(at, line);
        core.loaded(null);
      },
      () => core.loaded(multi.words.unreadable),
    );
  };
  return {
    count: log.length,
    eventAt: (at) => events[lines.columns.event[at]],
    nodeAt: (at) => nodes[lines.columns.node[at]],
    lineAt(at) {
      if (!log.kept.has(at) && !loaded.has(at)) load(at);
      return log.kept.get(at) ?? loaded.get(at);
    },
  };
}

const indexOf = remembering((/** @type {Core | MultiLog} */ _) => ({
  count: 0,
  disks: /** @type {Map<string, DiskEvents>} */ (new Map()),
}));

/** Return the events of a node's disk. Only new events are scanned. @param {Timeline} timeline @param {string} node */
export function diskEvents(timeline, node) {
  const source = sourceOf(timeline);
  const index = indexOf(timeline.multi?.run.log ?? timeline.core);
  const diskOf = (/** @type {string} */ name) => {
    const disk = index.disks.get(name) ?? { positions: [], resets: [], condition: null };
    index.disks.set(name, disk);
    return disk;
  };
  for (; index.count < source.count; index.count += 1) {
    const at = index.count;
    const event = source.eventAt(at);
    if (LISTED.has(event)) {
      const disk = diskOf(source.nodeAt(at));
      disk.positions.push(at);
      if (event === "checkpoint_persisted") disk.resets.push(at);
      if (event === "state_persisted") disk.condition ??= "healthy";
    } else if (CONDITION_EVENTS.has(event)) {
      const line = source.lineAt(at);
      if (line === undefined) break;
      // A failpoint has its own event.
      if (line.fault === "kill" && line.mechanism !== "failpoint")
        for (const target of line.targets) diskOf(target).positions.push(at);
      const found = conditionIn(line);
      if (found !== null) addCondition(diskOf(found.node), found.condition, event, at);
    }
  }
  return diskOf(node);
}

/** @param {DiskEvents} disk @param {Condition} condition @param {string} event @param {number} at */
function addCondition(disk, condition, event, at) {
  const isNew = condition !== disk.condition;
  if (isNew || event === "node_started") disk.positions.push(at);
  // A non-voting node may have got its disk before this run.
  if (isNew && (condition === "recovered" ? disk.condition !== null : !KEEPS_RECORDS.has(condition)))
    disk.resets.push(at);
  disk.condition = condition;
}
