// The part of the indexer that tracks when each message was sent, held, received or lost.

/** @import {Line} from "./types.d.ts" */
/** @import {Draft} from "./draft.js" */

import { FATES, OPEN, codesOf } from "./columns.js";
import { KINDS } from "./messages.js";
import { addTo } from "./lists.js";

const KIND = codesOf(KINDS);
const FATE = codesOf(FATES);

export class Flights {
  /** @param {Draft} draft */
  constructor(draft) {
    this.draft = draft;
    /**
     * The messages in flight, each with the ID of the request that it answers.
     * @type {Map<number, string>}
     */
    this.flying = new Map();
    /** @type {Map<string, number[]>} */ this.replies = new Map();
    /** @type {Set<string>} */ this.failedCalls = new Set();
    /**
     * For each message that a filter holds, its entry in the `holds` table.
     * @type {Map<number, number>}
     */
    this.held = new Map();
  }

  /**
   * Record that a message was sent.
   * @param {Line} line @param {number} at @param {number} node @param {string} kind
   * @param {string} answers the ID of the request that it answers, or ""
   */
  sent(line, at, node, kind, answers) {
    const to = this.draft.nodeOf(line.to);
    const place = this.draft.flights.add();
    const flight = this.draft.flights.columns;
    flight.sent[place] = at;
    flight.ended[place] = at;
    flight.instance[place] = line.instance ?? 0;
    flight.ballot[place] = line.ballot === undefined ? -1 : this.draft.ballotOf(line.ballot);
    flight.value[place] = line.value === undefined ? -1 : this.draft.valueOf(line.value);
    flight.acceptedBallot[place] = line.accepted ? this.draft.ballotOf(line.accepted.ballot) : -1;
    flight.acceptedValue[place] = line.accepted ? this.draft.valueOf(line.accepted.value) : -1;
    flight.promised[place] = line.promised === undefined ? -1 : this.draft.ballotOf(line.promised);
    flight.hold[place] = -1;
    flight.kind[place] = KIND[kind];
    flight.source[place] = node;
    flight.to[place] = to;
    this.draft.lines.columns.flight[at] = place;
    // The message counts as lost at once if its link is cut, if it goes to a guest (which logs no
    // receipt), or if it answers a call that has already failed.
    const cut = this.draft.isCut(place);
    if (cut || line.to.startsWith("g") || this.failedCalls.has(answers)) {
      flight.fate[place] = cut ? FATE.walled : FATE.died;
      this.draft.tables.lost.push({ at });
      return;
    }
    flight.fate[place] = FATE.open;
    flight.ended[place] = OPEN;
    this.flying.set(place, answers);
    if (answers !== "") addTo(this.replies, answers, place);
  }

  /** Record that a message arrived. @param {number} place @param {number} at */
  arrive(place, at) {
    const flight = this.draft.flights.columns;
    // The message may have been counted as lost, or this may be a duplicate. The arrival takes
    // precedence.
    if (!this.flying.has(place)) this.draft.tables.late.push({ flight: place, at: flight.ended[place] });
    this.#leave(place, at);
    flight.ended[place] = at;
    flight.fate[place] = FATE.received;
    this.draft.lines.columns.flight[at] = place;
  }

  /**
   * Record that a message was lost.
   * @param {number} place @param {Line} line the event that shows the loss @param {number} at
   */
  lose(place, line, at) {
    const flight = this.draft.flights.columns;
    this.#leave(place, at);
    flight.ended[place] = at;
    flight.fate[place] = this.draft.isCut(place) ? FATE.walled : line.event === "message_dropped" ? FATE.dropped : line.event === "call_failed" ? FATE.failed : FATE.died;
    this.draft.tables.lost.push({ at });
  }

  /** Remove a message from those in flight. @param {number} place @param {number} at */
  #leave(place, at) {
    const answers = this.flying.get(place);
    this.flying.delete(place);
    this.endHold(place, at);
    if (answers === undefined || answers === "") return;
    const others = (this.replies.get(answers) ?? []).filter((other) => other !== place);
    if (others.length === 0) this.replies.delete(answers);
    else this.replies.set(answers, others);
  }

  /** Record that a filter no longer holds a message. @param {number} place @param {number} at */
  endHold(place, at) {
    const hold = this.held.get(place);
    if (hold === undefined) return;
    this.draft.tables.holds.columns.to[hold] = at;
    this.held.delete(place);
  }

  /**
   * Record that a node's message filter holds a message.
   * @param {number} place @param {number} at @param {number} node
   */
  hold(place, at, node) {
    this.endHold(place, at);
    const hold = this.draft.tables.holds.push({ flight: place, node, from: at, to: OPEN, next: -1 });
    const { columns } = this.draft.tables.holds;
    this.held.set(place, hold);
    let last = this.draft.flights.columns.hold[place];
    if (last < 0) this.draft.flights.columns.hold[place] = hold;
    else {
      while (columns.next[last] >= 0) last = columns.next[last];
      columns.next[last] = hold;
    }
  }

  /**
   * Record that a call failed, which loses the request and all replies to it.
   * @param {Line} line @param {number} at @param {number} named the request's index, or -1
   */
  callFailed(line, at, named) {
    this.failedCalls.add(line.message);
    if (this.flying.has(named)) this.lose(named, line, at);
    for (const place of this.replies.get(line.message) ?? []) this.lose(place, line, at);
  }

  /**
   * Mark as lost the messages that an exited node's filter held, and those on their way to the
   * node.
   * @param {number} node @param {Line} line @param {number} at
   */
  loseWithProcess(node, line, at) {
    const { to } = this.draft.flights.columns;
    for (const place of [...this.flying.keys()]) {
      const hold = this.held.get(place);
      if (hold === undefined ? to[place] === node : this.draft.tables.holds.columns.node[hold] === node) this.lose(place, line, at);
    }
  }

  /**
   * Mark as lost the undelivered messages of a node's earlier incarnations, whose connections are
   * closed.
   * @param {Line} line @param {number} at @param {number} node
   */
  loseEarlier(line, at, node) {
    const { source, sent } = this.draft.flights.columns;
    for (const place of [...this.flying.keys()]) {
      if (source[place] === node && this.draft.lines.columns.incarnation[sent[place]] < line.incarnation) this.lose(place, line, at);
    }
  }

  /** Mark as lost the messages in flight on links that were just cut. @param {Line} line @param {number} at */
  loseAtPartitions(line, at) {
    for (const place of [...this.flying.keys()]) {
      if (!this.held.has(place) && this.draft.isCut(place)) this.lose(place, line, at);
    }
  }
}
