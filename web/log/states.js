// Computes the state at any position in the log with the reducer. For a short log, all events are
// applied. For a long log, only the events of the requested instance and those that affect every
// instance (SHARED in cluster.js) are applied. The messages of other instances are then filled in
// from the index columns.
//
// Before an instance's first event only the shared events matter, and their states are computed
// once for all instances. So the cost of a new instance does not depend on the length of the run.

/** @import {Message, State} from "./types.d.ts" */
/** @import {Core} from "./core.js" */

import { BLOCK, OPEN } from "./columns.js";
import { countWhile } from "./lists.js";
import { empty, fold } from "./reducer.js";

/** The maximum number of events in a short log. */
export const SHORT = 20_000;
/** The number of applied events between two cached states. */
const STRIDE = 128;
/** The number of instances whose states are cached. */
const INSTANCES = 12;

/**
 * The cached states for one sequence of events. `places` has the events' positions in the log,
 * `kept` has the first state and the state after every STRIDE events, and `scanned` is how far the
 * log has been searched for these events.
 * @typedef {{places: number[], kept: State[], scanned: number, tip: {count: number, state: State}}} Folded
 */
/** @typedef {{core: Core, length: number, at: number, instance: number, state: State}} CachedState */

export class States {
  /** @param {string[]} members */
  constructor(members) {
    this.first = empty(members);
    /** The caches by instance, most recently used last. @type {Map<number, Folded>} */
    this.folded = new Map();
    this.whole = folding(this.first, 0);
    this.shared = folding(this.first, 0);
    /** The last result, because several views request the same state for each frame. @type {CachedState | null} */
    this.cached = null;
  }

  /**
   * Return the state after the event at `at`. Position -1 is before the first event.
   * @param {Core} core @param {number} length @param {number} at @param {number} instance 0 for the whole log
   * @returns {State}
   */
  at(core, length, at, instance) {
    const { cached } = this;
    if (cached !== null && cached.core === core && cached.length === length && cached.at === at && cached.instance === instance) return cached.state;
    const [state, isWhole] = instance === 0 ? this.#reached(core, this.whole, at + 1, (place) => place) : this.#ofInstance(core, length, at, instance);
    const found = instance === 0 ? state : completed(core, state, at);
    // Do not cache a state for which events are still loading. The view is redrawn when they
    // arrive.
    if (isWhole) this.cached = { core, length, at, instance, state: found };
    return found;
  }

  /** @param {Core} core @param {number} length @param {number} at @param {number} instance @returns {[State, boolean]} */
  #ofInstance(core, length, at, instance) {
    const first = core.firstAt.get(instance);
    if (first === undefined || first >= length || at < first) return this.#ofAll(core, at);
    let folded = this.folded.get(instance);
    if (folded === undefined) {
      const [before, isWhole] = this.#ofAll(core, first - 1);
      if (!isWhole) return [before, false];
      folded = folding(before, first);
      const [oldest] = this.folded.keys();
      if (this.folded.size >= INSTANCES) this.folded.delete(oldest);
    } else this.folded.delete(instance);
    this.folded.set(instance, folded);
    scan(core, folded, length, instance);
    const { places } = folded;
    return this.#reached(core, folded, countUpTo(places, at), (place) => places[place]);
  }

  /**
   * Return the state that results from only the events that affect every instance.
   * @param {Core} core @param {number} at @returns {[State, boolean]}
   */
  #ofAll(core, at) {
    const places = core.tables.shared.columns.at;
    return this.#reached(core, this.shared, countUpTo(places, at, core.tables.shared.count), (place) => places[place]);
  }

  /**
   * Return the state after the first `count` events of a sequence.
   * @param {Core} core @param {Folded} folded @param {number} count @param {(place: number) => number} placeOf
   * @returns {[State, boolean]} the state, and whether all of those events were loaded
   */
  #reached(core, folded, count, placeOf) {
    const near = Math.min(Math.floor(count / STRIDE), folded.kept.length - 1);
    let [place, state] = [near * STRIDE, folded.kept[near]];
    if (folded.tip.count <= count && folded.tip.count >= place) [place, state] = [folded.tip.count, folded.tip.state];
    for (; place < count; place += 1) {
      const line = core.lineAt(placeOf(place));
      if (line === undefined) break;
      state = fold(state, line);
      if ((place + 1) % STRIDE === 0 && folded.kept.length === (place + 1) / STRIDE) folded.kept.push(state);
    }
    folded.tip = { count: place, state };
    return [state, place >= count];
  }
}

/** @param {State} first @param {number} scanned @returns {Folded} */
function folding(first, scanned) {
  return { places: [], kept: [first], scanned, tip: { count: 0, state: first } };
}

/**
 * Add the events that are new since the last scan and that affect this instance.
 * @param {Core} core @param {Folded} folded @param {number} length @param {number} instance
 */
function scan(core, folded, length, instance) {
  const of = core.tables.lines.columns.instance;
  const shared = core.tables.shared.columns.at;
  const sharedCount = core.tables.shared.count;
  let next = countUpTo(shared, folded.scanned - 1, sharedCount);
  for (let at = folded.scanned; at < length; at += 1) {
    const isShared = next < sharedCount && shared[next] === at;
    if (isShared) next += 1;
    if (isShared || of[at] === instance) folded.places.push(at);
  }
  folded.scanned = Math.max(folded.scanned, length);
}

/**
 * Count the positions in a sorted list that are at most `at`.
 * @param {ArrayLike<number>} places @param {number} at @param {number} [count]
 */
function countUpTo(places, at, count = places.length) {
  return countWhile(count, (place) => places[place] <= at);
}

/**
 * Complete a single-instance state with the messages and counters of the whole log, from the
 * columns.
 * @param {Core} core @param {State} state @param {number} at @returns {State}
 */
function completed(core, state, at) {
  const { sent, ended } = core.tables.flights.columns;
  /** The messages in flight. @type {Message[]} */
  const messages = [];
  core.endings.each(countUpTo(sent, at, core.tables.flights.count), at + 1, (place) => {
    if (ended[place] > at && (core.late.get(place) ?? OPEN) > at) messages.push(messageOf(core, place, at));
  });
  const lost_count = countUpTo(core.tables.lost.columns.at, at, core.tables.lost.count);
  return { ...state, line_count: at + 1, last: at < 0 ? null : core.nameOf(at), messages, lost_count };
}

/** @param {Core} core @param {number} place @param {number} at @returns {Message} */
function messageOf(core, place, at) {
  const flight = core.flightOf(place);
  const { id, kind, source, to, instance, ballot, value, accepted, promised } = flight;
  const hold = flight.holds.find((one) => one.from <= at && at < one.to);
  return { line: id, kind, source, to, instance, ballot, value, accepted, promised, in_reply_to: null, held_at: hold?.node ?? null };
}

/**
 * The latest end position in each block of messages, used to skip blocks that ended long ago. A
 * block with an unfinished message is recomputed whenever the log grows.
 */
export class Endings {
  /** @param {(place: number) => number} end @param {(place: number) => boolean} unsettled */
  constructor(end, unsettled) {
    this.end = end;
    this.unsettled = unsettled;
    this.count = 0;
    /** @type {number[]} */ this.blocks = [];
    /** @type {Set<number>} */ this.open = new Set();
  }

  /**
   * Update the blocks after the log has grown.
   * @param {number} count @param {Iterable<number>} [changed] the messages whose end has changed
   */
  extend(count, changed = []) {
    const again = [...this.open];
    for (const place of changed) again.push(Math.floor(place / BLOCK));
    for (const block of again) this.#look(block, count);
    for (let block = Math.floor(this.count / BLOCK); block * BLOCK < count; block += 1) this.#look(block, count);
    this.count = count;
  }

  /** @param {number} block @param {number} count */
  #look(block, count) {
    let [most, open] = [-1, false];
    for (let place = block * BLOCK; place < Math.min((block + 1) * BLOCK, count); place += 1) {
      most = Math.max(most, this.end(place));
      open ||= this.unsettled(place);
    }
    this.blocks[block] = most;
    if (open) this.open.add(block);
    else this.open.delete(block);
  }

  /**
   * Call `take` for each of the first `count` messages, skipping blocks that ended before `at`.
   * @param {number} count @param {number} at @param {(place: number) => void} take
   */
  each(count, at, take) {
    for (let block = 0; block * BLOCK < count; block += 1) {
      if (this.blocks[block] < at) continue;
      for (let place = block * BLOCK; place < Math.min((block + 1) * BLOCK, count); place += 1) take(place);
    }
  }
}
