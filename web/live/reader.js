// Shows what the feed delivers. The first tab gets a run in many pieces and a reloaded tab in one, so
// both take the same path: every piece extends the timeline, which is empty at first.

/** @import {App} from "../state/app.js" */
/** @import {Catalogue, Line} from "../log/types.d.ts" */
/** @import {Checks, Timeline} from "../log/timeline.js" */
/** @typedef {typeof import("../multi/index.js")} MultiCode */

import { emptyTimeline, extended, withChecks } from "../log/timeline.js";
import { isMulti } from "../open/protocol.js";
import { opened, regrown } from "../state/app.js";
import { isFollowing } from "../state/playback.js";
import { scenario as scenarioTexts, live as texts } from "./words.js";

/**
 * Add events to the live run that is shown, and apply the checker's latest results.
 * @param {App} app @param {Line[]} lines @param {Checks} checks
 * @param {{catalogue: Catalogue, multi: MultiCode | null}} code `multi` must be loaded if `isMulti` holds for an event
 * @returns {App}
 */
export function withEvents(app, lines, checks, { catalogue, multi }) {
  const shown = app.source?.kind === "live" ? app.timeline : null;
  if (shown === null && lines.length === 0) return app;
  if (multi !== null && shown?.multi) return multi.grown(app, lines, checks);
  if (multi !== null && lines.some(isMulti)) {
    // The first events of a Multi-Paxos run need not show its protocol.
    const earlier = shown === null ? [] : Array.from({ length: shown.length }, (_, at) => shown.line(at));
    return openedAtEnd(app, multi.startRun(catalogue, [...earlier, ...lines], metaOf(app), checks));
  }
  const timeline = withChecks(extended(shown ?? emptyTimeline(catalogue, metaOf(app)), lines), checks);
  return shown === null ? openedAtEnd(app, timeline) : regrown(app, timeline, app.cursor, isFollowing(app));
}

/** @param {App} app @param {Timeline} timeline */
function openedAtEnd(app, timeline) {
  const name = (app.live.watched ?? app.live.info)?.run ?? "live";
  const shown = opened(app, { timeline, name, source: { kind: "live", name }, notice: null, meta: metaOf(app) });
  return regrown(shown, timeline, timeline.length - 1, true);
}

/** Describe the run, in place of the `run.json` of a saved run. @param {App} app */
function metaOf({ live: { watched, info, before } }) {
  const { members = [], world, classes } = watched ?? info ?? {};
  return {
    members,
    world,
    ...(classes ? { classes } : {}),
    ...(before ? { before } : {}),
    title: watched ? scenarioTexts.title(watched.scenario, watched.title) : texts.title(world, members),
  };
}
