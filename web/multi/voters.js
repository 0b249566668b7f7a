// Which nodes vote in each epoch of a Multi-Paxos run. A list is undefined if all nodes vote.
// The first event that names an epoch's voters counts, so a broken node's own list changes nothing here.

/** @import {Epochs} from "../log/epochs.js" */
/** @import {Line, Value} from "../log/types.d.ts" */

import { sameValue } from "../log/lines.js";

/**
 * @typedef {object} Count the acceptors whose replies made a leader learn a batch
 * @property {number} cursor @property {string} node @property {Value} value @property {string[]} acceptors
 * @property {string[] | undefined} voters the leader's own list
 */

/** The events that name their epoch's voters while there are spares. */
const NAMING_EVENTS = new Set(["epoch_started", "leader_elected", "slot_opened"]);

export class Voters {
  /** @param {Epochs} epochs */
  constructor(epochs) {
    this.epochs = epochs;
    /** In the order in which the log reaches them. @type {Map<number, {at: number, voters: string[] | undefined}>} */
    this.byEpoch = new Map([[0, { at: -1, voters: undefined }]]);
    this.hasSpares = false;
  }

  /** Take the next event. @param {Line} line @param {number} at */
  add({ event, slot, voters }, at) {
    if (NAMING_EVENTS.has(event)) this.name(this.epochs.of(slot), voters, at);
  }

  /** Record an epoch's voters, unless they are known. @param {number} epoch @param {string[] | undefined} voters @param {number} at */
  name(epoch, voters, at) {
    if (this.byEpoch.has(epoch)) return;
    this.byEpoch.set(epoch, { at, voters });
    this.hasSpares ||= voters !== undefined;
  }

  /** Return the voters of a slot. @param {number} slot */
  of(slot) {
    return this.byEpoch.get(this.epochs.of(slot))?.voters;
  }

  /** Return the voters of the highest epoch that a node has reached at a position. @param {number} position */
  at(position) {
    const reached = [...this.byEpoch].filter(([, { at }]) => at <= Math.max(position, -1));
    return reached.reduce((best, other) => (other[0] > best[0] ? other : best))[1].voters;
  }
}

/**
 * Return the first two counts in a slot that share no acceptor and made their leaders learn different batches.
 * @param {{line: Line, real: Line}[]} events the slot's events, by cursor @returns {Count[]} two counts, or none
 */
export function disjointCounts(events) {
  /** @type {Map<string, string[] | undefined>} */
  const lists = new Map();
  /** @type {Count[]} */
  const counts = [];
  for (const [cursor, { line, real }] of events.entries()) {
    const { node, acceptors } = real;
    if (line.event === "propose_received") lists.set(node, real.voters);
    if (line.event !== "value_learned" || acceptors === undefined) continue;
    const count = { cursor, node, value: line.value, acceptors, voters: lists.get(node) };
    const rival = counts.find(
      (other) => !sameValue(other.value, count.value) && !other.acceptors.some((name) => acceptors.includes(name)),
    );
    if (rival !== undefined) return [rival, count];
    counts.push(count);
  }
  return [];
}
