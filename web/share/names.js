// Names of a run and of a moment, for titles and file names.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { timeOf } from "../spacetime/time.js";
import { words } from "../words.js";

/** Return the title from the log or `run.json`, or else the run's name. @param {{timeline: Timeline | null, name: string, meta?: any}} app @returns {string} */
export function titleOf({ timeline, name, meta }) {
  const knownTitle = [timeline?.run?.title, meta?.title].find((title) => typeof title === "string" && title !== "");
  return knownTitle ?? name;
}

/** Describe a moment by its event number and time. @param {Timeline} timeline @param {number} cursor */
export function momentText(timeline, cursor) {
  const at = Math.max(cursor, 0);
  return `${words.eventOf(at, timeline.length)}, ${timeOf(timeline, at)}`;
}

/**
 * Return a file name for the run and the moment, using only portable characters.
 * @param {Pick<App, "name" | "timeline" | "cursor">} app @param {string} extension
 * @param {boolean} [whole] whether to leave out the moment
 */
export function fileName({ name, timeline, cursor }, extension, whole = false) {
  // Of a Multi-Paxos run, only the log and the scenario cover more than the selected slot.
  const slot = timeline?.multi && extension !== "jsonl" && extension !== "yaml" ? `-slot-${timeline.multi.name}` : "";
  const run = name.replace(/\.jsonl?$/, "") + slot;
  const moment = timeline === null || whole ? "" : `-at-${timeline.nameOf(Math.max(cursor, 0))}`;
  const plain = `${run}${moment}`.replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[-.]+|-+$/g, "");
  return `${plain.slice(0, 120) || "run"}.${extension}`;
}
