// A node's disk at one moment, as far as the event log shows it. No DOM access.
//
// A record counts as synced only if the node reported that. A learned value is written without a
// sync, and a crash may come between a write and its sync. Only the next restart shows whether such a
// record reached the disk.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line} from "../log/types.d.ts" */
/** @import {Part} from "../ring/key_moments/captions.js" */
/** @import {Incarnation} from "../log/incarnations.js" */

import { conditionIn, diskCondition } from "../log/disk_conditions.js";
import { afterRecovery, incarnationsOf } from "../log/incarnations.js";
import { equal } from "../log/lines.js";
import { countWhile } from "../log/lists.js";
import { slotName } from "../log/slots.js";
import { neighbours, stateAt } from "../log/timeline.js";
import { REACH, isRecovered, requestedWrites, unsyncedWrites, wasWriting } from "../log/unsynced.js";
import { diskEvents, sourceOf } from "./events.js";
import { diskWords as words } from "./words.js";

/**
 * @typedef {object} Row
 * @property {number} at the position of the event that reports it
 * @property {keyof typeof words.statuses} status a "note" is something that happened to the disk, not a record
 * @property {Part[]} parts
 * @property {number} [number] the record's number in its file
 */

const PAGE_COUNT = 50;
/** How many instances the note about a restart describes. */
const RECOVERED_COUNT = 2;

/**
 * Return a page of rows.
 * @param {Timeline} timeline @param {string} node @param {number} cursor @param {number} wanted the page; 0 is the newest
 */
export function diskAt(timeline, node, cursor, wanted) {
  const source = sourceOf(timeline);
  const { positions, resets } = diskEvents(timeline, node);
  const incarnations = incarnationsOf(source, node, timeline.multi?.run.log ?? timeline.core);
  const now = afterRecovery(incarnations, timeline.multi?.momentAt(cursor) ?? cursor);
  const restartAfter = (/** @type {number} */ at) => incarnations.find(({ ready }) => ready > at && ready <= now);
  const countUpTo = (/** @type {number} */ at) => countWhile(positions.length, (index) => positions[index] <= at);
  const reset = resets.findLast((at) => at <= now);
  const [first, last] = [countUpTo((reset ?? 0) - 1), countUpTo(now)];
  const page = Math.max(Math.min(wanted, Math.ceil((last - first) / PAGE_COUNT) - 1), 0);
  const end = last - page * PAGE_COUNT;
  const start = Math.max(end - PAGE_COUNT, first);
  const rows = positions
    .slice(start, end)
    .flatMap((at) => rowOf(timeline, source.lineAt(at), at, restartAfter(at)) ?? []);
  const [from, to] = [start > first ? positions[start] : (reset ?? 0), page === 0 ? now : positions[end] - 1];
  const unsynced = incarnations
    .filter((one) => one.first <= to && one.last >= from)
    .flatMap((one) => unsyncedRows(timeline, node, Math.min(one.last, now), restartAfter(one.last)))
    .filter(({ at }) => at >= from && at <= to);
  const opening = first < positions.length ? source.lineAt(positions[first]) : undefined;
  return {
    rows: [...rows, ...unsynced].sort((one, other) => one.at - other.at),
    page,
    mayHaveMore:
      stateAt(timeline, cursor).nodes[node]?.status === "down" &&
      diskCondition(timeline, node, cursor) === "healthy" &&
      wasWriting(source, node, now, timeline.multi?.run.log),
    hasEarlier: start > first,
    beginning: beginningOf(opening, reset !== undefined),
  };
}

/**
 * Return what the disk held at the first listed event.
 * @param {Line | undefined} line @param {boolean} isReset @returns {keyof typeof words.beginnings}
 */
function beginningOf(line, isReset) {
  if (!isReset) return line?.event === "node_started" && line.incarnation === 1 ? "empty" : "unknown";
  if (line?.event === "checkpoint_persisted") return "checkpoint";
  return line?.change === "restored" ? "restored" : "empty";
}

/**
 * @param {Timeline} timeline @param {Line | undefined} line @param {number} at
 * @param {Incarnation | undefined} restart the node's next start, if playback has reached it @returns {Row | null}
 */
function rowOf(timeline, line, at, restart) {
  /** @type {(...parts: Part[]) => Row} */
  const note = (...parts) => ({ at, status: "note", parts });
  if (line === undefined) return note(words.loading);
  const status = line.guessed || line.witnessed ? "inferred" : "synced";
  /** @type {(...parts: Part[]) => Row} */
  const record = (...parts) => ({ at, status, parts, number: status === "synced" ? line.number : undefined });
  switch (line.event) {
    case "node_started":
      return record(words.started(line.incarnation));
    case "state_persisted":
    case "multi_round_persisted":
    case "multi_persisted":
      return record(...described(timeline, line), ...chosenMark(timeline, line));
    case "checkpoint_persisted":
      return record(words.checkpoint, words.replica(line, slotName(line.slot)));
    case "value_learned":
      return {
        at,
        status: fateOf(timeline, line, restart?.ready),
        parts: [words.instance(line.instance), ...words.learned(line)],
      };
    case "multi_recovered":
      if (line.incarnation === 1) return null;
      return note(words.recovered, words.replica(line, slotName(line.slot)), ...chosenMark(timeline, line));
    case "node_ready":
      return line.incarnation === 1 || line.guessed || timeline.multi ? null : note(...recovery(timeline, at));
    case "power_lost":
      return note(words.powerLost(line.bytes, line.names));
    case "failpoint_hit":
      return note(line.power ? words.powerFailed : words.killed);
    case "tail_cut":
      return note(words.tailCut(line.number, line.bytes));
    default:
      if (line.fault === "kill") return note(words.killed);
      return note(line.error ? words.refused(line.error) : words.changes[conditionIn(line)?.condition ?? ""]);
  }
}

/** Describe a promise, a vote or a round. @param {Timeline} timeline @param {Record<string, any>} record @returns {Part[]} */
function described({ multi }, record) {
  const { instance, slot, round, accepted } = record;
  if (multi === null || !accepted) {
    const scope = multi === null ? words.instance(instance) : words.allSlots;
    return [scope, ...(round === undefined ? words.vote(record) : words.round(round))];
  }
  const value = multi.run.log.replicas.nameOf(slot, accepted.value);
  return [words.slot(slotName(slot)), ...words.vote({ ...record, accepted: { ...accepted, value } })];
}

/** Describe a chosen mark, with the values that it stores. @param {Timeline} timeline @param {Line} line @returns {Part[]} */
function chosenMark({ multi }, { chosen, learned_values = [] }) {
  if (multi === null || !chosen) return [];
  const learned = learned_values.flatMap((/** @type {Line} */ { slot, value }) =>
    words.learnedInSlot(multi.run.log.replicas.nameOf(slot, value), slotName(slot)),
  );
  return [...learned, words.chosenUpTo(slotName(chosen))];
}

/** Return the `state_recovered` events before a `node_ready`, newest first. @param {Timeline} timeline @param {number} ready */
function recoveredBefore(timeline, ready) {
  const found = [];
  for (let at = ready - 1; at >= 0; at -= 1) {
    if (timeline.nodeOf(at) !== timeline.nodeOf(ready)) continue;
    if (timeline.eventOf(at) === "node_started") break;
    if (timeline.eventOf(at) === "state_recovered") found.push(at);
  }
  return found;
}

/** Describe what a restart read. @param {Timeline} timeline @param {number} ready @returns {Part[]} */
function recovery(timeline, ready) {
  const latest = recoveredBefore(timeline, ready).slice(0, RECOVERED_COUNT).reverse();
  const lines = latest.flatMap((at) => timeline.core.lineAt(at) ?? []);
  return words.recovery(lines, timeline.line(ready).instance_count - lines.length);
}

/**
 * Return the status of a single-decree record that has no reported sync.
 * @param {Timeline} timeline @param {Record<string, any>} record
 * @param {number | undefined} restart the position of the next `node_ready` @returns {Row["status"]}
 */
function fateOf(timeline, record, restart) {
  if (restart === undefined || timeline.line(restart).guessed) return "unsynced";
  const all = recoveredBefore(timeline, restart);
  const at = all.find((one) => timeline.instanceOf(one) === record.instance);
  if (at === undefined) return all.length === timeline.line(restart).instance_count ? "lost" : "unsynced";
  const found = timeline.line(at);
  return found.pending ? "unsynced" : isRecovered(found, record) ? "survived" : "lost";
}

/**
 * Return the rows of an incarnation's records that have no reported sync.
 * @param {Timeline} timeline @param {string} node @param {number} end its last event so far
 * @param {Incarnation | undefined} restart @returns {Row[]}
 */
function unsyncedRows(timeline, node, end, restart) {
  const source = sourceOf(timeline);
  /** @type {(write: import("../log/unsynced.js").Write, status: Row["status"]) => Row} */
  const row = (write, status) => ({ at: write.at, status, parts: described(timeline, write) });
  if (timeline.multi === null)
    return unsyncedWrites(source, node, end).map((write) => row(write, fateOf(timeline, write, restart?.ready)));
  const { positions } = diskEvents(timeline, node);
  /** @type {(at: number, events: RegExp) => Line | undefined} */
  const latest = (at, events) => {
    const position = positions.findLast((one) => one <= at && events.test(source.eventAt(one)));
    return position === undefined ? undefined : source.lineAt(position);
  };
  const found = restart && latest(restart.ready, /^multi_recovered$/);
  const rows = requestedWrites(source, node, end).flatMap((write) => {
    // A repeated Prepare needs no record.
    if (!write.accepted && write.promised === latest(end, /^multi_(recovered|persisted)$/)?.promised) return [];
    if (found && isRecovered(found, write)) {
      // The record of a promise repeats the earlier vote in its first slot.
      const earlier = found.accepted.find(
        (/** @type {Line} */ { slot, ballot }) => slot === write.slot && ballot !== write.promised,
      );
      return row({ ...write, accepted: write.accepted ?? earlier }, "survived");
    }
    return write.isWritten ? row(write, found ? "lost" : "unsynced") : [];
  });
  const reported = found && latest(end, /^(multi_recovered|multi_round_persisted|checkpoint_persisted)$/);
  return reported && found.round > reported.round ? [...rows, row({ at: end, round: found.round }, "survived")] : rows;
}

/**
 * Return the Prepare or Accept that led to an acceptor's state, or `from` if it is not at hand.
 * @param {Timeline} timeline @param {Record<string, any>} state @param {number} from
 */
function requestOf(timeline, { node, instance, slot, promised, accepted }, from) {
  const source = sourceOf(timeline);
  const isAccept = accepted?.ballot === promised;
  const event = `${timeline.multi ? "multi_" : ""}${isAccept ? "accept" : "prepare"}_received`;
  for (let at = from; at >= Math.max(from - REACH, 0); at -= 1) {
    const line = source.nodeAt(at) === node && source.eventAt(at) === event ? source.lineAt(at) : undefined;
    if (line === undefined || line.ballot !== promised || line.instance !== instance) continue;
    // A duplicate request changes nothing.
    if (timeline.multi ? !isAccept || line.slot === slot : !equal(line.before?.acceptor, line.after?.acceptor))
      return at;
  }
  return from;
}

/** Return the event that caused a row, or else the one that reports it. @param {Timeline} timeline @param {Row} row */
export function causeOf(timeline, { at }) {
  const line = sourceOf(timeline).lineAt(at);
  if (line?.event === "multi_persisted" || line?.record === "acceptor") return requestOf(timeline, line, at);
  const because = line?.event === "value_learned" || line?.record === "round" ? neighbours(timeline, at).because : -1;
  return because < 0 ? at : because;
}
