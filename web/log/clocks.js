// When lines were written, by one clock. Each writer has its own, which may be
// ahead of others or behind, and may be set anew: then a message would arrive
// before it was sent, and a run would take minutes more or less than it did.
//
// What one line says of another tells how far two clocks can be apart: a message
// arrives no sooner than it was sent, and the lab reads no line before it is
// written. Where the times of a log are at odds with that, clocks are moved, each
// as a whole and no further than it takes; all other times stay as they are.
//
// orchestrator/results/index/clocks.py is its twin: change them together.

/** @import {Table} from "./columns.js" */

/** The lab may note its time so long before it looks what it has read; and nobody sets a clock by less. */
const SLIGHT_NS = 20e6;
/** The lab begins a run when each node has answered it, which never takes so long, and mostly less than that. */
const BEGIN_MOST_NS = 10e9;
const BEGIN_NS = 1e9;
/** Whose clock is set has another one from then on. A log with more of them is beyond help. */
const MOST_CLOCKS = 32;

export class Clocks {
  /** @param {Table} lines */
  constructor(lines) {
    this.lines = lines;
    /** Per node, from which line on it had which clock. @type {{from: number, clock: number}[][]} */
    this.had = [];
    /** Per node, its last line. @type {number[]} */
    this.last = [];
    /** The line before the newest one of the same node. @type {number | undefined} */
    this.before = undefined;
    /** What one clock can be ahead of another, at most, if the times of their lines are to fit. @type {number[][]} */
    this.room = [];
    /** The clocks of the lab. @type {Set<number>} */
    this.ofLab = new Set();
    /** By how much the lines of each clock were moved, as far as lines are settled. @type {number[]} */
    this.moved = [];
    this.settled = 0;
    /** Whether times that stand in the log are at odds. */
    this.isOff = false;
  }

  /**
   * Take the next line; its own time stands in its column.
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
   * A line came before another, which was just taken.
   * @param {number} one @param {number} other @param {boolean} isRead whether all that is known is that the lab had read it by then
   */
  tie(one, other, isRead) {
    let apart = this.#timeOf(other) - this.#timeOf(one);
    if (isRead && apart < 0 && apart > -SLIGHT_NS) apart = 0;
    const [first, second] = [this.#clockOf(one), this.#clockOf(other)];
    if (first === second || apart >= this.room[first][second]) return;
    const missing = -(this.room[second][first] + apart);
    // No two clocks that only go on can have written that: one was set.
    if (missing > 0 && (missing < SLIGHT_NS || !this.#findSet(one, other, missing))) return;
    this.#narrow(this.#clockOf(one), this.#clockOf(other), apart);
  }

  /**
   * A run began just after a line that the lab had asked for. No message has told
   * of the node's clock by then, which may be far behind.
   * @param {number} one @param {number} begin the newest line
   */
  begin(one, begin) {
    const apart = this.#timeOf(one) - this.#timeOf(begin);
    const [lab, node] = [this.#clockOf(begin), this.#clockOf(one)];
    if (apart < -BEGIN_MOST_NS && this.room[node][lab] + apart + BEGIN_NS >= 0) this.#narrow(lab, node, apart + BEGIN_NS);
  }

  /**
   * Write the times by one clock into the column.
   * @returns {boolean} whether lines that were settled before have other times now
   */
  settle() {
    const from = this.settled;
    this.settled = this.lines.count;
    if (!this.isOff) return false;
    const before = this.moved;
    const moves = this.#moves();
    // Time begins with the first line.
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

  /** By its writer's clock, in nanoseconds. @param {number} at */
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
    const clock = this.room.length;
    for (const row of this.room) row.push(Infinity);
    this.room.push(Array(clock + 1).fill(Infinity));
    this.room[clock][clock] = 0;
    this.had[node].push({ from, clock });
  }

  /** A node's clock was set between two of its lines. @param {number} node @param {number} last @param {number} from @returns {boolean} whether it could be told apart */
  #set(node, last, from) {
    if (this.room.length >= MOST_CLOCKS) return false;
    const before = this.#clockOf(last);
    const apart = this.#timeOf(from) - this.#timeOf(last);
    this.#begin(node, from);
    const clock = this.#clockOf(from);
    if (this.ofLab.has(before)) this.ofLab.add(clock);
    // Lines that are settled were moved with the clock that they were thought to have.
    if (this.moved.length > 0) this.moved[clock] = this.moved[before] ?? 0;
    this.#narrow(before, clock, apart);
    return true;
  }

  /**
   * Find out whose clock was set: that of the earlier line ahead, where its
   * writer's time once went on by so much at least, or that of the later one back.
   * @param {number} one @param {number} other the newest line @param {number} missing
   */
  #findSet(one, other, missing) {
    const { node } = this.lines.columns;
    const from = this.had[node[one]][this.had[node[one]].length - 1].from;
    let next = one;
    for (let at = one - 1; at >= from && this.room.length < MOST_CLOCKS; at -= 1) {
      if (node[at] !== node[one]) continue;
      if (this.#timeOf(next) - this.#timeOf(at) >= missing) return this.#set(node[one], at, next);
      next = at;
    }
    return this.before !== undefined && this.#set(node[other], this.before, other);
  }

  /** @param {number} one @param {number} other @param {number} apart */
  #narrow(one, other, apart) {
    const { room } = this;
    this.isOff ||= apart < 0;
    for (const row of room) {
      const way = row[one] + apart;
      if (way < row[other]) for (let clock = 0; clock < room.length; clock += 1) row[clock] = Math.min(row[clock], way + room[other][clock]);
    }
  }

  /** By how much each clock is to be moved: not at all, or as another one was, where that will do. */
  #moves() {
    /** @type {number[]} */
    const moves = [];
    /** @type {number[]} */
    const done = [];
    // The nodes' messages tell more of their clocks than what the lab had read.
    const all = [...this.room.keys()];
    for (const clock of [...all.filter((one) => !this.ofLab.has(one)), ...this.ofLab]) {
      const least = Math.max(...done.map((other) => moves[other] - this.room[other][clock]));
      const most = Math.min(...done.map((other) => moves[other] + this.room[clock][other]));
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
