// Detects a verdict.json that was made for another log, or for another version of this log.
//
// A verdict has no digest of its log, and the simulator's log does not name its run directory. So the
// verdict's statements are compared with the log. A field that the verdict lacks is no evidence.

/** @import {Line} from "./types.d.ts" */
/** @import {Timeline} from "./timeline.js" */

import { lineId, sameValue } from "./lines.js";
import { logWords } from "./words.js";

/**
 * @typedef {object} LogFacts
 * @property {"single" | "multi"} protocol
 * @property {number} length
 * @property {Line | null | undefined} started the `run_started` event
 * @property {(id: string) => number} positionOf -1 if the log lacks the event
 * @property {(at: number) => Line | undefined} loadedAt returns an event if it is in memory
 * @property {boolean} disagrees whether two values are chosen in one instance
 */

/**
 * Return why a verdict is not the verdict of a log, or null if nothing contradicts it.
 * @param {any} verdict the contents of verdict.json @param {any} meta those of run.json, or null
 * @param {Timeline} timeline
 * @returns {string | null}
 */
export function verdictMismatch(verdict, meta, timeline) {
  const log = factsOf(timeline);
  const { mismatches } = logWords;
  const { started } = log;
  const run = started && started.world !== "sim" ? started.run : meta?.run;
  if (verdict.run !== started?.run && differ(verdict.run, run)) return mismatches.run;
  if (differ(verdict.scenario, started?.scenario) || differ(verdict.world, started?.world)) return mismatches.run;
  if (verdict.protocol === "multi" && log.protocol !== "multi") return mismatches.run;
  if (Number.isInteger(verdict.lines) && verdict.lines !== log.length)
    return mismatches.length(verdict.lines, log.length);
  if (citedEvents(verdict).some((event) => hasOtherTime(log, event))) return mismatches.event;
  return verdict.verdict === "ok" && log.disagrees ? mismatches.agreement : null;
}

/** @param {unknown} one @param {unknown} other */
const differ = (one, other) =>
  typeof one === "string" && typeof other === "string" && one !== "" && other !== "" && one !== other;

/** @param {Timeline} timeline @returns {LogFacts} */
function factsOf(timeline) {
  const log = timeline.multi?.run.log;
  if (log !== undefined) {
    return {
      protocol: "multi",
      length: log.length,
      started: log.times.run,
      positionOf: (id) => log.positionOf(id),
      loadedAt: (at) => log.kept.get(at),
      // A Multi-Paxos timeline has only one slot.
      disagrees: false,
    };
  }
  const first = new Map(timeline.chosen.toReversed().map(({ instance, value }) => [instance, value]));
  return {
    protocol: "single",
    length: timeline.length,
    started: timeline.run,
    positionOf: (id) => timeline.at(id),
    // Do not request events of a long log only for this comparison.
    loadedAt: (at) => (timeline.core.store === null ? timeline.line(at) : undefined),
    disagrees: timeline.chosen.some(({ instance, value }) => !sameValue(value, first.get(instance) ?? value)),
  };
}

/**
 * List the events that complete a quorum or prove a violation.
 * @param {any} verdict @returns {{id: string, atNs: unknown}[]}
 */
function citedEvents({ chosen, violations }) {
  const choices = Object.values(chosen ?? {}).filter((/** @type {any} */ one) => typeof one?.line === "string");
  const evidence = [violations]
    .flat()
    .flatMap((violation) => violation?.events)
    .filter((event) => typeof event?.node === "string");
  return [
    ...choices.map((/** @type {any} */ { line, at_ns }) => ({ id: line, atNs: at_ns })),
    ...evidence.map((event) => ({ id: lineId(event), atNs: event.at_ns })),
  ];
}

/**
 * Event IDs repeat in every run, but their times do not. A missing event is no evidence, because the
 * verdict of a part of a long run may cite an earlier part.
 * @param {LogFacts} log @param {{id: string, atNs: unknown}} event
 */
function hasOtherTime(log, { id, atNs }) {
  const at = log.positionOf(id);
  const line = at < 0 ? undefined : log.loadedAt(at);
  return line !== undefined && typeof atNs === "number" && line.at_ns !== atNs;
}
