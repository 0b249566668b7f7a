// Finds the restart in which a node forgot what it had promised, accepted or proposed.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line} from "../log/types.d.ts" */
/** @import {Violation} from "../log/verdict.js" */
/** @import {Evidence} from "./proofs.js" */

import { compareBallots, NO_BALLOT } from "../log/lines.js";
import { ring as texts } from "./ring_words.js";

/** The rules that a node violates by contradicting its own earlier message. */
const SELF_CONTRADICTIONS = ["R1", "R2", "R3"];

/**
 * Return a node's message, the restart that lost it, and the message that contradicts it.
 * @param {Timeline} timeline @param {Violation} violation
 * @returns {Evidence[] | null} null if no restart explains the violation
 */
export function forgetting(timeline, { rule, at, events, instance }) {
  if (timeline.multi || timeline.witnessed || at < 0 || !SELF_CONTRADICTIONS.includes(rule)) return null;
  const node = timeline.nodeOf(at);
  const earlier = events.find((one) => one.at >= 0 && one.at < at && timeline.nodeOf(one.at) === node);
  if (earlier === undefined) return null;
  /** @type {{at: number, recovered?: Line}[]} */
  const restarts = [];
  for (let place = earlier.at; place < at; place += 1) {
    if (timeline.nodeOf(place) !== node) continue;
    const [event, last] = [timeline.eventOf(place), restarts.at(-1)];
    if (event === "node_started") restarts.push({ at: place });
    if (event === "state_recovered" && last && timeline.instanceOf(place) === instance) {
      last.recovered = timeline.line(place);
    }
  }
  for (const restart of restarts) {
    const text = lossOf(rule, timeline.line(earlier.at), restart.recovered);
    if (text !== null) return [{ at: earlier.at, isLegal: true }, { at: restart.at, text, isLegal: true }, { at }];
  }
  return null;
}

/**
 * Describe a restart, or return null if the node recovered what its message had stated.
 * @param {string} rule @param {Line} sent @param {Line | undefined} recovered
 */
function lossOf(rule, { node, ballot }, recovered) {
  if (typeof ballot !== "string") return null;
  if (rule === "R3") return texts.restarts(node);
  const kept = rule === "R1" ? recovered?.promised : recovered?.accepted?.ballot;
  if (compareBallots(kept ?? NO_BALLOT, ballot) >= 0) return null;
  return (rule === "R1" ? texts.losesPromise : texts.losesVote)(node, ballot);
}
