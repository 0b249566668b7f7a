// Finds the harm that a broken variant does in a run, and its cause. The first violation is
// usually the cause, and means little to a learner who has not yet seen what it leads to.
// The harm is a violation that a client or a learner would notice, such as two chosen values.
// The run of a broken variant opens there. Any other single-decree run with a violation opens at
// its first violation, which is nearest to an unknown bug.

/** @import {Timeline} from "./timeline.js" */
/** @import {Pattern} from "./moments.js" */

import { lineId } from "./lines.js";
import { endOfBroadcast, find, findInLog } from "./moments.js";

/**
 * @typedef {object} Spot an event of a run
 * @property {number} at its position in the whole log
 * @property {number} [slot] the Multi-Paxos slot with which to show it
 * @property {string} [rule] the rule that it violates
 * @property {string} [text] the checker's sentence about that violation
 */

/** The rules about what clients and learners observe, the gravest first. */
const HARMS = ["agreement", "linearizable", "R7", "L3", "L6", "L1"];

const TIMED_OUT = { event: "propose_answered", outcome: "unknown" };
const FAILED = { event: "propose_answered", outcome: "failed", nth: -1 };

/**
 * The harms and causes that a story's verdict does not lead to. Their sentences are in learn/variant_words.js.
 * @type {Record<string, {harm?: Pattern, cause?: Pattern}>}
 */
const DESCRIBED = {
  "basic--strict-accept": { harm: TIMED_OUT, cause: { event: "nack_sent" } },
  "bridge--accepts-once": { harm: FAILED, cause: { event: "nack_sent", node: "n3" } },
  "broken--stale-nack": { harm: TIMED_OUT, cause: { event: "nack_received" } },
  "crash-majority--never-retries": {
    harm: { event: "timeout_fired", node: "n1", nth: -1 },
    cause: { event: "timeout_fired", timer: "patience" },
  },
  duel: {
    harm: { event: "nack_received", hopeless: true, nth: 10 },
    cause: { event: "prepare_sent", ballot: "2.n1" },
  },
  ranges: { harm: FAILED, cause: { event: "node_exited", of: "n5" } },
  "broken--answer-when-promised": { harm: { event: "value_learned", node: "n5" } },
  "broken--reply-before-write-by-hand": { cause: { event: "accepted_sent", node: "n2" } },
  "broken-multi--expire-ignores-renewal": {
    harm: { event: "commands_answered", node: "n1", nth: -1 },
    cause: { event: "slot_opened", "commands.0.op": "expire" },
  },
  "broken-multi--expire-without-log": {
    harm: { event: "commands_answered", node: "n3", nth: -1 },
    cause: { event: "leases_timed_out", node: "n1" },
  },
  // The run goes on until n2 accepts the second value too, which hides the two majorities.
  "broken-multi--edited-lists": {
    harm: { event: "command_completed", nth: -1 },
    cause: { event: "commands_received", node: "n5", "commands.0.op": "voters" },
  },
  "broken-multi--snapshot-without-voters": { cause: { event: "snapshot_installed", node: "n4" } },
};

/**
 * Return the harm in a run and its cause. Either is undefined if the run has no event for it.
 * @param {Timeline} timeline
 * @param {string} [story] the name of the run, if it is a story
 * @returns {{harm?: Spot, cause?: Spot}}
 */
export function harmAndCause(timeline, story = "") {
  const violations = violationsOf(timeline);
  const harms = HARMS.flatMap((rule) => violations.filter((one) => one.rule === rule));
  const run = timeline.multi?.run;
  // A Multi-Paxos verdict has already picked its main violation, and names it if it is a known anomaly.
  const harm = harms.find(({ at }) => at === run?.main?.at) ?? harms[0];
  const named = harm && run?.verdict?.anomaly ? { ...harm, text: run.headline } : harm;
  const causes = violations.filter((one) => !HARMS.includes(one.rule ?? ""));
  // Of several unjustified Accepts, the first may have been harmless.
  const accept = causes.findLast(({ rule, at }) => rule === "R4" && at <= (harm?.at ?? -1));
  const described = spotOf(timeline, DESCRIBED[story]?.harm);
  const cause = spotOf(timeline, DESCRIBED[story]?.cause) ?? accept ?? causes[0];
  return described === undefined ? { harm: named, cause } : { harm: described, cause: cause ?? harm };
}

/**
 * Return the ID of the event at which a variant's story opens, if the verdict does not lead to its harm.
 * @param {Timeline} timeline @param {string} story
 */
export function describedHarm(timeline, story) {
  // The scenarios of the correct protocol, whose names have no "--", open with a question instead.
  const spot = story.includes("--") ? spotOf(timeline, DESCRIBED[story]?.harm) : undefined;
  return spot && lineId(timeline.multi?.run.log.event(spot.at) ?? timeline.line(spot.at));
}

/** @param {Timeline} timeline @returns {Spot[]} */
function violationsOf({ multi, verdict }) {
  const found = multi?.run.findings.map(({ at, slot, entry }) => {
    return { at, slot, rule: entry?.rule, text: entry?.sentence };
  });
  return (found ?? verdict?.violations ?? []).filter(({ at }) => at >= 0);
}

/** @param {Timeline} timeline @param {Pattern | undefined} pattern @returns {Spot | undefined} */
function spotOf(timeline, pattern) {
  if (pattern === undefined) return undefined;
  const log = timeline.multi?.run.log;
  const at = log === undefined ? find(timeline, pattern) : findInLog(log, pattern);
  return at < 0 ? undefined : { at, slot: log?.slotAt(at) };
}

/**
 * Return the timeline and the cursor that show an event. Each Multi-Paxos slot has its own timeline.
 * @param {Timeline} shown a timeline of a run that is in memory @param {Spot} spot
 * @param {boolean} isExact whether to stay on the event, even if it starts a broadcast
 */
export function placeOf(shown, { at, slot = 0 }, isExact) {
  const timeline = shown.multi?.run.openNow(slot, null, at) ?? shown;
  // The ring shows a broadcast only once its last message is sent.
  return { timeline, cursor: timeline.multi?.cursorAt(at) ?? (isExact ? at : endOfBroadcast(timeline, at)) };
}
