// Corrects event timestamps for clock skew. Each node has its own clock, which may be ahead of the
// others, behind them, or reset during the run. Without correction, a message could appear to
// arrive before it was sent, and a run could appear minutes longer or shorter than it was.
//
// References between events bound the offset between two clocks: a message cannot arrive before it
// is sent, and the orchestrator cannot read an event before it is written. If the timestamps
// violate these bounds, all times of a clock are shifted by the same amount, and no further than
// necessary. Otherwise the timestamps are left unchanged.

/** @import {Table} from "./columns.js" */
/** @import {Names} from "./names.js" */
/** @import {Line} from "./types.d.ts" */

import { ORCHESTRATOR, isLineName } from "./lines.js";

/**
 * Discrepancies below this are ignored. The orchestrator may take its timestamp this long before it
 * records which events it has read, and a clock reset is assumed to be larger.
 */
const SLIGHT_NS = 20e6;
/**
 * The orchestrator starts a run once every node has answered it. That never takes BEGIN_MOST_NS,
 * and usually takes less than BEGIN_NS.
 */
const BEGIN_MOST_NS = 10e9;
const BEGIN_NS = 1e9;
/** A clock that is reset counts as a new clock. Resets beyond this many clocks are not corrected. */
const MOST_CLOCKS = 32;

export class Clocks {
  /** @param {Table} lines */
  constructor(lines) {
    this.lines = lines;
    /** For each node, its clocks and the first event of each. @type {{from: number, clock: number}[][]} */
    this.had = [];
    /** For each node, the position of its last event. @type {number[]} */
    this.last = [];
    /** The position of the previous event of the node that logged the newest event. @type {number | undefined} */
    this.before = undefined;
    /** `maxAhead[a][b]` is the most that clock b can be ahead of clock a, given the events so far. @type {number[][]} */
    this.maxAhead = [];
    /** The orchestrator's clocks. @type {Set<number>} */
    this.ofLab = new Set();
    /** For each clock, the shift that `settle` has already applied to its events. @type {number[]} */
    this.moved = [];
    this.settled = 0;
    /** Whether the logged timestamps contradict the order of events. */
    this.isOff = false;
  }

  /**
   * Add the next event with its references to earlier ones. Its time, node and cause must be in the columns.
   * @param {Line} line @param {number} at @param {Names} names
   */
  see(line, at, names) {
    const { cause, node } = this.lines.columns;
    this.add(at, node[at], line.node === ORCHESTRATOR);
    if (cause[at] >= 0) this.tie(cause[at], at, false);
    if (!Array.isArray(line.behind)) return;
    // The log is untrusted, so skip entries that are not event IDs.
    for (const name of line.behind.filter(isLineName)) {
      const place = names.get(name);
      if (place < 0) continue;
      this.tie(place, at, true);
      if (line.event === "run_started") this.begin(place, at);
    }
  }

  /**
   * Add the next event. Its uncorrected time must already be in the `ms` column.
   * @param {number} at @param {number} node @param {boolean} isLab
   */
  add(at, node, isLab) {
    const last = this.last[node];
    this.last[node] = at;
    this.before = last;
    if (last === undefined) {
      this.had[node] = [];
      this.#begin(node, at);
      if (isLab) this.ofLab.add(this.#clockOf(at));
    } else if (this.#timeOf(at) < this.#timeOf(last) - SLIGHT_NS) this.#set(node, last, at);
  }

  /**
   * Record that event `one` happened before event `other`, which was just added.
   * @param {number} one @param {number} other @param {boolean} isRead true if the only evidence is that the orchestrator had read `one` when it wrote `other`
   */
  tie(one, other, isRead) {
    let apart = this.#timeOf(other) - this.#timeOf(one);
    if (isRead && apart < 0 && apart > -SLIGHT_NS) apart = 0;
    const [first, second] = [this.#clockOf(one), this.#clockOf(other)];
    if (first === second || apart >= this.maxAhead[first][second]) return;
    const missing = -(this.maxAhead[second][first] + apart);
    // No constant offset between the two clocks explains these times, so one clock was reset.
    if (missing > 0 && (missing < SLIGHT_NS || !this.#findSet(one, other, missing))) return;
    this.#narrow(this.#clockOf(one), this.#clockOf(other), apart);
  }

  /**
   * Record that the run started shortly after the node's event `one`, which the orchestrator had
   * requested. This detects a node clock that is far behind before any message has revealed it.
   * @param {number} one @param {number} begin the `run_started` event, which was just added
   */
  begin(one, begin) {
    const apart = this.#timeOf(one) - this.#timeOf(begin);
    const [lab, node] = [this.#clockOf(begin), this.#clockOf(one)];
    if (apart < -BEGIN_MOST_NS && this.maxAhead[node][lab] + apart + BEGIN_NS >= 0) this.#narrow(lab, node, apart + BEGIN_NS);
  }

  /**
   * Write the corrected times into the `ms` column.
   * @returns {boolean} whether times that an earlier call had written have changed
   */
  settle() {
    const from = this.settled;
    this.settled = this.lines.count;
    if (!this.isOff) return false;
    const before = this.moved;
    const moves = this.#moves();
    // Keep the first event at time 0.
    const moved = moves.map((by) => by - moves[this.#clockOf(0)]);
    const isSame = moved.every((by, clock) => by === (before[clock] ?? 0));
    const { ms } = this.lines.columns;
    for (let at = isSame ? from : 0; at < this.settled; at += 1) {
      const clock = this.#clockOf(at);
      const more = moved[clock] - (at < from ? (before[clock] ?? 0) : 0);
      if (more !== 0) ms[at] = (nanoseconds(ms[at]) + more) / 1e6;
    }
    this.moved = moved;
    return !isSame && from > 0;
  }

  /** Return an event's uncorrected time in nanoseconds. @param {number} at */
  #timeOf(at) {
    return nanoseconds(this.lines.columns.ms[at]) - (at < this.settled ? (this.moved[this.#clockOf(at)] ?? 0) : 0);
  }

  /** @param {number} at */
  #clockOf(at) {
    const had = this.had[this.lines.columns.node[at]];
    let place = had.length - 1;
    while (had[place].from > at) place -= 1;
    return had[place].clock;
  }

  /** @param {number} node @param {number} from */
  #begin(node, from) {
    const clock = this.maxAhead.length;
    for (const row of this.maxAhead) row.push(Infinity);
    this.maxAhead.push(Array(clock + 1).fill(Infinity));
    this.maxAhead[clock][clock] = 0;
    this.had[node].push({ from, clock });
  }

  /**
   * Record that a node's clock was reset between its events `last` and `from`.
   * @param {number} node @param {number} last @param {number} from @returns {boolean} false if there are already too many clocks
   */
  #set(node, last, from) {
    if (this.maxAhead.length >= MOST_CLOCKS) return false;
    const before = this.#clockOf(last);
    const apart = this.#timeOf(from) - this.#timeOf(last);
    this.#begin(node, from);
    const clock = this.#clockOf(from);
    if (this.ofLab.has(before)) this.ofLab.add(clock);
    // Events that are already corrected were shifted by the amount of the node's previous clock.
    if (this.moved.length > 0) this.moved[clock] = this.moved[before] ?? 0;
    this.#narrow(before, clock, apart);
    return true;
  }

  /**
   * Decide which clock was reset. If the node of the earlier event has a gap of at least `missing`
   * between two of its events, assume that its clock jumped forward there. Otherwise assume that
   * the clock of the later event jumped back.
   * @param {number} one @param {number} other the newest event @param {number} missing
   */
  #findSet(one, other, missing) {
    const { node } = this.lines.columns;
    const from = this.had[node[one]][this.had[node[one]].length - 1].from;
    let next = one;
    for (let at = one - 1; at >= from && this.maxAhead.length < MOST_CLOCKS; at -= 1) {
      if (node[at] !== node[one]) continue;
      if (this.#timeOf(next) - this.#timeOf(at) >= missing) return this.#set(node[one], at, next);
      next = at;
    }
    return this.before !== undefined && this.#set(node[other], this.before, other);
  }

  /** @param {number} one @param {number} other @param {number} apart */
  #narrow(one, other, apart) {
    const { maxAhead } = this;
    this.isOff ||= apart < 0;
    for (const row of maxAhead) {
      const way = row[one] + apart;
      if (way < row[other]) for (let clock = 0; clock < maxAhead.length; clock += 1) row[clock] = Math.min(row[clock], way + maxAhead[other][clock]);
    }
  }

  /** Compute each clock's shift. Prefer no shift, and then the same shift as another clock. */
  #moves() {
    /** @type {number[]} */
    const moves = [];
    /** @type {number[]} */
    const done = [];
    // Place the nodes' clocks first, because messages give tighter bounds than the orchestrator's
    // reads.
    const all = [...this.maxAhead.keys()];
    for (const clock of [...all.filter((one) => !this.ofLab.has(one)), ...this.ofLab]) {
      const least = Math.max(...done.map((other) => moves[other] - this.maxAhead[other][clock]));
      const most = Math.min(...done.map((other) => moves[other] + this.maxAhead[clock][other]));
      const known = [0, ...done.map((other) => moves[other])].find((by) => least <= by && by <= most);
      moves[clock] = known ?? (least > 0 ? least : most);
      done.push(clock);
    }
    return moves;
  }
}

/** @param {number} ms */
function nanoseconds(ms) {
  return Math.floor(ms * 1e6 + 0.5);
}
