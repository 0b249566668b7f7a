// Exports the run's log, byte for byte as it was read.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { MERGED } from "../log/files.js";
import { getIfThere } from "../log/loader.js";
import { folderOf } from "../log/source.js";
import { pace } from "../utils/pace.js";

/** A long log is read in chunks of this many lines. */
const PART = 20_480;

/** @param {App["source"]} source @param {Timeline} timeline @returns {Promise<BlobPart[]>} */
export async function logOf(source, timeline) {
  if (timeline.multi) return [timeline.multi.run.log.blob()];
  if (timeline.core.store === null || (source?.kind !== "run" && source?.kind !== "story")) return partsOf(timeline);
  // For a long run only the index is in memory, so fetch the log from its source.
  const served = await getIfThere(`${folderOf(source.kind, source.name)}/${MERGED}`).then((response) => response?.blob()).catch(() => null);
  // Otherwise read it through the timeline, which reports missing lines with a clear error.
  return served ? [served] : partsOf(timeline);
}

/**
 * Return the log's text in chunks. Lines are unchanged, and in the order of the merged log.
 * @param {Timeline} timeline @returns {Promise<string[]>}
 */
export async function partsOf(timeline) {
  const breathe = pace();
  /** @type {string[]} */
  const parts = [];
  for (let at = 0; at < timeline.length; at += PART) {
    parts.push(await timeline.text(at, at + PART));
    await breathe();
  }
  return parts;
}
