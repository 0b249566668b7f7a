// A run as a log for ShiViz, with vector clocks.
//
// The clocks are derived from what the log itself knows of before and after:
// each node's own order, and the line that a receiver quotes as its cause. No
// time is used. A node's entry counts its lines over all its incarnations, for
// a restart comes after what was before it.

/** @import {Timeline} from "../log/timeline.js" */

import { lineId } from "../log/lines.js";
import { narrate } from "../log/narration.js";
import { ShareError, lineOf, pace } from "./pace.js";
import { shareWords as words } from "./words.js";

/** The expression by which ShiViz takes a log apart; it reads it from the first line of a file. */
const SHIVIZ_EXPRESSION = String.raw`(?<host>\S*) (?<clock>{.*})\n(?<event>.*)`;

/** ShiViz takes a log apart in a time that grows with its square: 20,000 events take it two minutes. */
const SHIVIZ_MOST = 5_000;

/**
 * @param {Timeline} timeline @param {number} [most] how many events it may have
 * @returns {Promise<string>} the expression, an empty line (there is one execution), then two lines an event
 */
export async function shivizLog(timeline, most = SHIVIZ_MOST) {
  const count = timeline.length;
  if (count > most) throw new ShareError(words.tooManyForShiviz(count, most));
  const breathe = pace();
  /** The clock of every line: by node, how many of its lines are known there. @type {Record<string, number>[]} */
  const clocks = [];
  /** Each node's latest, in the order in which nodes appear. @type {Map<string, Record<string, number>>} */
  const latest = new Map();
  const out = [SHIVIZ_EXPRESSION, ""];
  for (let at = 0; at < count; at += 1) {
    const line = await lineOf(timeline, at);
    const clock = { ...latest.get(line.node) };
    clock[line.node] = (clock[line.node] ?? 0) + 1;
    // A cause stands before what it caused; where a damaged log says otherwise, it has no clock yet.
    const heard = line.cause === undefined ? {} : (clocks[timeline.at(line.cause)] ?? {});
    for (const [node, known] of Object.entries(heard)) clock[node] = Math.max(clock[node] ?? 0, known);
    clocks.push(clock);
    latest.set(line.node, clock);
    // A sentence holds no line break: narration shows what cannot be printed as one sign.
    out.push(`${line.node} ${JSON.stringify(clock, [...latest.keys()])}`, `${narrate(timeline.catalogue, line)} [${lineId(line)}]`);
    await breathe();
  }
  return `${out.join("\n")}\n`;
}
