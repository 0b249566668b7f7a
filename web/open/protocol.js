// Recognises the log of a Multi-Paxos run. The code for such runs is in multi/, which is loaded only
// when one is opened.

/** @import {Line} from "../log/types.d.ts" */

import { LogError, parsed } from "../log/files.js";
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

/** Load the code for Multi-Paxos runs. */
export function loadMulti() {
  return import("../multi/index.js").catch((error) => {
    // A module that could not be fetched raises a TypeError.
    throw error instanceof TypeError ? new LogError(words.noServer) : error;
  });
}
