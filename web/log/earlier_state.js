// Adds the acceptors' state from before a run, which the events of the run do not repeat.

/** @import {Timeline} from "./timeline.js" */
/** @import {InstanceView, State} from "./types.d.ts" */
/** @typedef {Record<string, {promised: string, accepted?: any, learned?: any}>} EarlierNodes */

import { incarnationsOf } from "./incarnations.js";
import { NO_BALLOT } from "./lines.js";
import { instanceOf } from "./reducer.js";

/** Return whether an instance of this run began before the run. @param {Timeline} timeline @param {number} instance */
export const beganEarlier = (timeline, instance) =>
  timeline.multi?.isFromEarlierRun === true || timeline.core.earlierStates.has(instance);

/**
 * Return what the log says that each disk held before the run.
 * @param {Timeline} timeline @param {number} instance @returns {EarlierNodes}
 */
function loggedEarlier({ core }, instance) {
  /** @type {any[]} */
  const lines = [...(core.earlierStates.get(instance) ?? [])].flatMap((at) => core.lineAt(at) ?? []);
  return Object.fromEntries(lines.map((line) => [line.of, line]));
}

/**
 * Complete a state with what the nodes held before the run. A node that has restarted has logged its own state.
 * @param {Timeline} timeline @param {State} state @param {number} instance
 * @param {EarlierNodes} [unlogged] what a live cluster's nodes reported when the run started
 * @returns {State}
 */
export function withEarlierState(timeline, state, instance, unlogged = timeline.multi?.earlierNodes ?? {}) {
  const logged = loggedEarlier(timeline, instance);
  const view = instanceOf(state, instance);
  /** @type {InstanceView} */
  const shown = { ...view, acceptors: { ...view.acceptors }, learned: { ...view.learned } };
  for (const [node, earlier] of Object.entries({ ...unlogged, ...logged })) {
    if (incarnationsOf(timeline.core, node).some(({ ready }) => ready < state.line_count)) continue;
    const own = view.acceptors[node];
    const disk = { promised: earlier.promised, accepted: earlier.accepted ?? null };
    if (own === undefined) shown.acceptors[node] = { memory: disk, disk };
    // The log shows a node's memory when it handles a message, but its disk only after a write.
    else if (own.disk.promised === NO_BALLOT) shown.acceptors[node] = { ...own, disk };
    const knows = state.nodes[node]?.status !== "down" && (own === undefined || node in logged);
    if (earlier.learned && knows) shown.learned[node] ??= earlier.learned;
  }
  return { ...state, instances: { ...state.instances, [instance]: shown } };
}
