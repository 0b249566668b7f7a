// Recognises the log of a Multi-Paxos run. The code for such runs is in multi/, which is loaded only
// when one is opened.

/** @import {Line} from "../log/types.d.ts" */

import { parsed } from "../log/files.js";
import { addStyles, loadModule } from "../log/loader.js";
import { words } from "../words.js";

/** How much of a long log is searched. Every node's first event names its protocol. */
const SAMPLE_BYTES = 1 << 16;

/** Return whether only a Multi-Paxos run can have logged this event. @param {Line} line */
export const isMulti = ({ event, protocol }) => protocol === "multi" || event.startsWith("multi_");

/** Return whether a log starts like that of a Multi-Paxos run. @param {Blob} log */
export async function startsAsMulti(log) {
  const lines = (await log.slice(0, SAMPLE_BYTES).text()).split("\n").map((row) => parsed(row));
  return lines.some((line) => typeof line?.event === "string" && isMulti(line));
}

const STYLES = ["multi/multi.css", "multi/operations/operations.css", "multi/lesson.css"];

/** @type {Promise<void> | null} */
let styles = null;

/** Load the code and the styles for Multi-Paxos runs. */
export function loadMulti() {
  return loadModule(words.multiCode, async () => {
    styles ??= addStyles(STYLES).catch((error) => {
      styles = null;
      throw error;
    });
    const [multi] = await Promise.all([import("../multi/index.js"), styles]);
    return multi;
  });
}
