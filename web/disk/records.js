// A node's disk at one moment, as far as the event log shows it. No DOM access.
//
// A record counts as synced only if the node reported that. A learned value is written without a
// sync, so only the next restart shows whether it reached the disk.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Line} from "../log/types.d.ts" */
/** @import {Part} from "../ring/key_moments.js" */

import { conditionIn } from "../log/disk_conditions.js";
import { equal } from "../log/lines.js";
import { countWhile } from "../log/lists.js";
import { slotName } from "../log/slots.js";
import { neighbours, stateAt } from "../log/timeline.js";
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
/** How many events before a sync are searched for its cause. */
const REACH = 2000;

/**
 * Return a page of rows.
 * @param {Timeline} timeline @param {string} node @param {number} cursor @param {number} wanted the page; 0 is the newest
 */
export function diskAt(timeline, node, cursor, wanted) {
  const source = sourceOf(timeline);
  const { positions, resets, starts } = diskEvents(timeline, node);
  const now = timeline.multi?.momentAt(cursor) ?? cursor;
  const countUpTo = (/** @type {number} */ at) => countWhile(positions.length, (index) => positions[index] <= at);
  const reset = resets.findLast((at) => at <= now);
  const [first, last] = [countUpTo((reset ?? 0) - 1), countUpTo(now)];
  const page = Math.max(Math.min(wanted, Math.ceil((last - first) / PAGE_COUNT) - 1), 0);
  const end = last - page * PAGE_COUNT;
  const start = Math.max(end - PAGE_COUNT, first);
  const rows = positions.slice(start, end).flatMap((at) => {
    const restart = starts.find((ready) => ready > at && ready <= now);
    return rowOf(timeline, source.lineAt(at), at, restart) ?? [];
  });
  const opening = first < positions.length ? source.lineAt(positions[first]) : undefined;
  return {
    rows: page === 0 ? [...rows, ...unsynced(timeline, node, cursor)] : rows,
    page,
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
 * @param {number | undefined} restart the node's next `node_ready`, if playback has reached it @returns {Row | null}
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
      return record(words.instance(line.instance), ...(line.record === "round" ? words.round(line) : words.vote(line)));
    case "multi_round_persisted":
      return record(words.allSlots, ...words.round(line));
    case "multi_persisted": {
      if (!line.accepted) return record(words.allSlots, ...words.vote(line));
      const value = timeline.multi?.run.log.replicas.nameOf(line.slot, line.accepted.value) ?? line.accepted.value;
      return record(words.slot(slotName(line.slot)), ...words.vote({ ...line, accepted: { ...line.accepted, value } }));
    }
    case "checkpoint_persisted":
      return record(words.checkpoint, words.replica(line, slotName(line.slot)));
    case "value_learned":
      return {
        at,
        status: fateOf(timeline, line.instance, restart),
        parts: [words.instance(line.instance), ...words.learned(line)],
      };
    case "multi_recovered":
      return line.incarnation === 1 ? null : note(words.recovered, words.replica(line, slotName(line.slot)));
    case "node_ready":
      return line.incarnation === 1 || line.guessed || timeline.multi ? null : note(...recovery(timeline, at));
    case "power_lost":
      return note(words.powerLost(line.bytes, line.names));
    case "failpoint_hit":
      return line.power ? note(words.powerFailed) : null;
    case "tail_cut":
      return note(words.tailCut(line.number, line.bytes));
    default:
      return note(words.changes[conditionIn(line)?.condition ?? ""]);
  }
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
 * Return the status of a learned value's record.
 * @param {Timeline} timeline @param {number} instance @param {number | undefined} restart @returns {Row["status"]}
 */
function fateOf(timeline, instance, restart) {
  if (restart === undefined || timeline.line(restart).guessed) return "unsynced";
  const all = recoveredBefore(timeline, restart);
  const at = all.find((one) => timeline.instanceOf(one) === instance);
  if (at === undefined) return all.length === timeline.line(restart).instance_count ? "lost" : "unsynced";
  const { pending, learned } = timeline.line(at);
  return pending ? "unsynced" : learned ? "survived" : "lost";
}

/**
 * Return a row for each acceptor state that has changed in memory since its last sync.
 * @param {Timeline} timeline @param {string} node @param {number} cursor @returns {Row[]}
 */
function unsynced(timeline, node, cursor) {
  // A Multi-Paxos node does not log its memory.
  if (timeline.multi) return [];
  return Object.entries(stateAt(timeline, cursor).instances).flatMap(([key, { acceptors }]) => {
    const { memory, disk } = acceptors[node] ?? {};
    if (!memory || equal(memory, disk)) return [];
    const instance = Number(key);
    const at = requestOf(timeline, { ...memory, node, instance }, cursor);
    return [{ at, status: "unsynced", parts: [words.instance(instance), ...words.vote(memory)] }];
  });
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
