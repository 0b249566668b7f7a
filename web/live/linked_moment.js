// Opens a link to a moment of a run that is still active. The run's directory does not have the
// nodes' events yet, so the moment is shown in Live cluster when the feed has delivered it.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { loadMulti } from "../open/protocol.js";
import * as change from "../state/app.js";
import { paused } from "../state/playback.js";

/** @typedef {{run: string, at?: string, instance?: number, slot?: string}} LinkedMoment */

/** Return whether the linked event has arrived. @param {App} app @param {LinkedMoment} moment */
export function hasArrived({ source, timeline }, { run, at }) {
  if (timeline === null || source?.kind !== "live" || source.name !== run) return false;
  return at === undefined || (timeline.multi?.run.log.positionOf(at) ?? timeline.at(at)) >= 0;
}

/** Pause at the linked event, which must have arrived. @param {Pick<Acts, "get" | "update">} acts @param {LinkedMoment} moment */
export async function showMoment({ get, update }, { at, instance, slot }) {
  update(paused);
  const { timeline } = get();
  if (timeline === null) return;
  if (timeline.multi === null) {
    const cursor = at === undefined ? 0 : timeline.at(at);
    return update((now) => change.moved(change.narrowed(now, instance ?? 0), cursor));
  }
  const { run } = timeline.multi;
  const [{ slotShown }, found] = await Promise.all([loadMulti(), run.locate({ at, slot })]);
  update((now) => (now.timeline?.multi?.run === run ? slotShown(now, found.timeline, found.at) : now));
}
