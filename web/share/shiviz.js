// Exports a run as a ShiViz log with vector clocks.
//
// The clocks are derived from each node's own order and from the `cause` of each received message, not
// from timestamps. A node's entry counts its events across all its incarnations.

/** @import {Timeline} from "../log/timeline.js" */

import { lineId } from "../log/lines.js";
import { narrate } from "../log/narration.js";
import { ShareError, lineOf, pace } from "../utils/pace.js";
import { shareWords as words } from "./words.js";

/** The regular expression that parses the log. ShiViz reads it from the file's first line. */
const SHIVIZ_EXPRESSION = String.raw`(?<host>\S*) (?<clock>{.*})\n(?<event>.*)`;

/** ShiViz needs quadratic time to parse a log: two minutes for 20,000 events. */
const SHIVIZ_MOST = 5_000;

/**
 * @param {Timeline} timeline @param {number} [most] how many events it may have
 * @returns {Promise<string>} the expression, an empty line (there is one execution), then two lines an event
 */
export async function shivizLog(timeline, most = SHIVIZ_MOST) {
  const count = timeline.length;
  if (count > most) throw new ShareError(words.tooManyForShiviz(count, most));
  const breathe = pace();
  /** The vector clock of each event. @type {Record<string, number>[]} */
  const clocks = [];
  /** The latest clock of each node, in order of first appearance. @type {Map<string, Record<string, number>>} */
  const latest = new Map();
  const out = [SHIVIZ_EXPRESSION, ""];
  for (let at = 0; at < count; at += 1) {
    const line = await lineOf(timeline, at);
    const clock = { ...latest.get(line.node) };
    clock[line.node] = (clock[line.node] ?? 0) + 1;
    // A cause precedes its effect. In a damaged log it may not, and then it has no clock yet.
    const heard = line.cause === undefined ? {} : (clocks[timeline.at(line.cause)] ?? {});
    for (const [node, known] of Object.entries(heard)) clock[node] = Math.max(clock[node] ?? 0, known);
    clocks.push(clock);
    latest.set(line.node, clock);
    // A sentence contains no line break, because narration replaces unprintable characters.
    out.push(`${line.node} ${JSON.stringify(clock, [...latest.keys()])}`, `${narrate(timeline.catalogue, line)} [${lineId(line)}]`);
    await breathe();
  }
  return `${out.join("\n")}\n`;
}
