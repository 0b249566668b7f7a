// State that the ring shows although the log does not have it at the cursor: what a node that is starting
// reads from its disk, and what the nodes of a live cluster held before the run.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {InstanceView, State} from "../log/types.d.ts" */

import { afterRecovery, incarnationsOf } from "../log/incarnations.js";
import { instanceOf } from "../log/reducer.js";
import { slotName } from "../log/slots.js";
import { stateAt } from "../log/timeline.js";

/** @param {Partial<App>} app */
const beforeOf = ({ mode, live }) => (mode === "live" ? (live?.before ?? null) : null);

/** Return the instance from before a live run, if the ring shows it, because the run has none yet. @param {App} app */
export function earlierInstance(app) {
  const hasOwn = app.instance !== 0 || app.timeline?.current[Math.max(app.cursor, 0)];
  return hasOwn ? undefined : beforeOf(app)?.instance;
}

/** Return the facts for the first caption of a live run. @param {Partial<App>} app */
export function earlierFacts(app) {
  const { instance, slot } = beforeOf(app) ?? {};
  return {
    earlier_instance: instance?.toString(),
    earlier_slot: slot ? slotName(slot) : null,
    continued: app.mode === "live" && !app.live?.watched && app.live?.info?.part !== undefined,
  };
}

/** Return what the log says that a disk held before the run. @param {Timeline} timeline @param {number} instance @param {string} node @returns {any} */
function loggedEarlier({ core }, instance, node) {
  const places = [...(core.earlierStates.get(instance) ?? [])];
  return places.map((at) => core.lineAt(at)).find((line) => line?.of === node);
}

/** Return the state from which the nodes are drawn. @param {App} app @param {State} state @param {number} instance */
export function withRecovered(app, state, instance) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const earlier = earlierInstance(app) === undefined ? timeline.multi?.earlierNodes : beforeOf(app)?.nodes;
  const view = instanceOf(state, instance);
  /** @type {InstanceView} */
  const shown = { ...view, acceptors: { ...view.acceptors }, learned: { ...view.learned } };
  for (const node of state.members) {
    const incarnations = incarnationsOf(timeline.core, node);
    // The details view follows the log event by event.
    const at = app.details ? app.cursor : afterRecovery(incarnations, app.cursor);
    const own = at === app.cursor ? view : instanceOf(stateAt(timeline, at, instance), instance);
    const hasRestarted = incarnations.some(({ ready }) => ready <= at);
    const stored = hasRestarted ? undefined : loggedEarlier(timeline, instance, node);
    const isLogged = own.acceptors[node] !== undefined || hasRestarted;
    const held = isLogged ? undefined : (stored ?? earlier?.[node]);
    const disk = held && { promised: held.promised, accepted: held.accepted ?? null };
    const learned = own.learned[node] ?? (state.nodes[node]?.status === "down" ? null : (stored ?? held)?.learned);
    shown.acceptors[node] = disk ? { memory: disk, disk } : own.acceptors[node];
    if (learned) shown.learned[node] = learned;
  }
  return { ...state, instances: { ...state.instances, [instance]: shown } };
}
