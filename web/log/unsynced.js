// The records that a node began to write, but for which it reported no sync. No event names them, so
// they are derived from the inputs that the node handled last.

/** @import {Core} from "./core.js" */
/** @import {Line} from "./types.d.ts" */

import { BEFORE_SYNC, BEFORE_WRITE } from "./failpoint_words.js";
import { incarnationsOf } from "./incarnations.js";
import { equal } from "./lines.js";

/** @typedef {Pick<Core, "count" | "eventAt" | "nodeAt" | "lineAt">} Source */
/** @typedef {Record<string, any> & {at: number}} Write the fields of the missing `…_persisted` event; `at` is its cause */

/** How many events before a position are searched. */
export const REACH = 2000;
/** Each of these shows that a Multi-Paxos node has no earlier write in progress. */
const MULTI_SYNCED = /_persisted$|^multi_(promise|accepted|nack)_sent$/;
const MAX_MULTI_INPUT_COUNT = 64;

/**
 * Yield the positions of an incarnation's events, backwards from one of them.
 * @param {Source} source @param {string} node @param {number} from
 */
function* backwards(source, node, from) {
  for (let at = from; at >= Math.max(from - REACH, 0); at -= 1) {
    if (source.nodeAt(at) !== node) continue;
    if (source.eventAt(at) === "node_started") return;
    yield at;
  }
}

/**
 * Return a single-decree node's changes of its acceptor state and of its round that have no reported sync.
 * @param {Source} source @param {string} node @param {number} end @returns {Write[]}
 */
export function unsyncedWrites(source, node, end) {
  /** The latest write of each kind of record in each instance, or null if it is synced. @type {Map<string, Write | null>} */
  const latest = new Map();
  const note = (/** @type {string} */ key, /** @type {Write | null} */ write) =>
    latest.has(key) || latest.set(key, write);
  for (const at of backwards(source, node, end)) {
    const line = source.lineAt(at);
    // An event that is still loading may be the sync of an earlier change.
    if (line === undefined) break;
    const { event, instance, before, after } = line;
    if (event === "state_persisted") note(`${line.record} ${instance}`, null);
    if (event === "failpoint_hit" && line.failpoint === BEFORE_WRITE) return [];
    if (after?.acceptor && !equal(before?.acceptor, after.acceptor))
      note(`acceptor ${instance}`, { ...after.acceptor, at, instance, record: "acceptor" });
    const round = after?.proposer?.last_round;
    if (round > before?.proposer?.last_round) note(`round ${instance}`, { at, instance, record: "round", round });
  }
  return [...latest.values()].filter((write) => write !== null);
}

/**
 * Return the records that a Multi-Paxos node's last, unanswered requests ask for. The node does not log its
 * memory, so `isWritten` is true only if a failpoint shows that the record was written.
 * @param {Source} source @param {string} node @param {number} end @returns {Write[]}
 */
export function requestedWrites(source, node, end) {
  const writes = [];
  let isWritten = source.eventAt(end) === "failpoint_hit" && source.lineAt(end)?.failpoint === BEFORE_SYNC;
  for (const at of backwards(source, node, end)) {
    const event = source.eventAt(at);
    if (MULTI_SYNCED.test(event) || writes.length >= MAX_MULTI_INPUT_COUNT) break;
    const line = /^multi_(prepare|accept)_received$/.test(event) ? source.lineAt(at) : undefined;
    if (line !== undefined && line.ignored === undefined) {
      const { slot, ballot, value } = line;
      writes.push({ at, slot, promised: ballot, accepted: value === undefined ? null : { ballot, value }, isWritten });
    }
    // The failpoint belongs to the last input. After a slot is applied, it may have stopped a checkpoint.
    if (/_received$|_fired$|^slot_applied$/.test(event)) isWritten = false;
  }
  return writes;
}

/**
 * Return whether a node had a write in progress at its last event up to a position. If it crashed there, the write may
 * have reached the disk.
 * @param {Source} source @param {string} node @param {number} position
 * @param {object} [multiLog] the log that `source` reads, in a Multi-Paxos run
 */
export function wasWriting(source, node, position, multiLog) {
  const last = incarnationsOf(source, node, multiLog).findLast(({ first }) => first <= position)?.last;
  if (last === undefined || last > position || source.lineAt(last)?.failpoint === BEFORE_WRITE) return false;
  return (multiLog === undefined ? unsyncedWrites : requestedWrites)(source, node, last).length > 0;
}

/** Return whether a recovered state includes a record. @param {Line} found @param {Record<string, any>} write */
export function isRecovered(found, { event, record, round, slot, promised, accepted }) {
  if (event === "value_learned") return Boolean(found.learned);
  if (record === "round") return found.round === round;
  if (found.event === "state_recovered") return found.promised === promised && equal(found.accepted, accepted);
  if (accepted === null) return found.promised === promised;
  return found.accepted.some((/** @type {unknown} */ pair) => equal(pair, { slot, ...accepted }));
}
