// State that the ring shows although the log does not have it at the cursor: what a node that is starting
// reads from its disk, and what the nodes of a live cluster held before the run.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {InstanceView, State} from "../log/types.d.ts" */

import { withEarlierState } from "../log/earlier_state.js";
import { afterRecovery, incarnationsOf } from "../log/incarnations.js";
import { instanceOf } from "../log/reducer.js";
import { reachedInWords } from "../log/slots.js";
import { stateAt } from "../log/timeline.js";

/** @param {Partial<App>} app @returns {import("../state/live.js").Before | null} */
const beforeOf = ({ timeline }) => timeline?.multi?.run.meta?.before ?? timeline?.core.meta?.before ?? null;

/** Return the facts for the first caption of a live run. @param {Partial<App>} app */
export function earlierFacts(app) {
  const { instance, slot } = beforeOf(app) ?? {};
  return {
    earlier_instance: instance?.toString(),
    earlier_slot: slot ? reachedInWords(slot) : null,
    continued: app.mode === "live" && !app.live?.watched && app.live?.info?.part !== undefined,
  };
}

/** Return the state from which the nodes are drawn. @param {App} app @param {State} state @param {number} instance */
export function withRecovered(app, state, instance) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const before = beforeOf(app);
  const unlogged = before?.instance === instance ? before.nodes : undefined;
  const view = instanceOf(withEarlierState(timeline, state, instance, unlogged), instance);
  /** @type {InstanceView} */
  const shown = { ...view, acceptors: { ...view.acceptors }, learned: { ...view.learned } };
  for (const node of state.members) {
    // The details view follows the log event by event.
    const at = app.details ? app.cursor : afterRecovery(incarnationsOf(timeline.core, node), app.cursor);
    if (at === app.cursor) continue;
    const recovered = instanceOf(stateAt(timeline, at, instance), instance);
    shown.acceptors[node] = recovered.acceptors[node];
    if (recovered.learned[node]) shown.learned[node] = recovered.learned[node];
  }
  return { ...state, instances: { ...state.instances, [instance]: shown } };
}
