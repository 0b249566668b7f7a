// The run's own log, byte for byte as it was read.

/** @import {App} from "../state.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { MERGED } from "../log/files.js";
import { folderOf, getIfThere } from "../log/source.js";
import { pace } from "./pace.js";

/** A long log is read in parts of so many lines. */
const PART = 20_480;

/** @param {App["source"]} source @param {Timeline} timeline @returns {Promise<BlobPart[]>} */
export async function logOf(source, timeline) {
  if (timeline.core.store === null || (source?.kind !== "run" && source?.kind !== "story")) return partsOf(timeline);
  // Of a long run the index is in memory, and the log is where it came from.
  const served = await getIfThere(`${folderOf(source.kind, source.name)}/${MERGED}`).then((response) => response?.blob()).catch(() => null);
  // Else the lines are asked for one by one, which says in a sentence what is missing.
  return served ? [served] : partsOf(timeline);
}

/**
 * The text of a log in parts: each row as it was read, in the order of the
 * page, which has merged the logs of single nodes.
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
