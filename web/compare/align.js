// Puts the lines of two logs beside each other, and says where they differ.
// Pure.

import { addTo, countWhile } from "../log/lists.js";
import { pace } from "../share/pace.js";

/** Fields that tell when, how long it took, or in which run: they differ between any two runs in real time. */
const TIMES = ["at_ns", "elapsed_ms", "after_ms", "identity"];
/** Fields that count or name lines and starts: one more earlier changes them all, and says nothing new. */
const COUNTS = ["incarnation", "seq", "cause", "message", "behind", "number", "token", "request", "operation", "evidence"];
/** Each run takes fresh instances: the first of one is beside the first of the other. */
const INSTANCES = ["instance", "first_instance", "last_instance"];

/**
 * How a run is called and which lines belong to it, in its first line and in the one that closes it.
 * @type {Record<string, string[]>}
 */
const TABLES = {
  run_started: ["run", "scenario", "title", "predict", "begins", "settings", "variant", "fresh", "instances"],
  log_closed: ["pieces", "instances"],
};

/** @typedef {"order" | "lines"} By */
/** @typedef {{from: number, to: number, moved: boolean}} Hunk rows from–to (the last one included) that differ; `moved`: all of them stand elsewhere in the other run */
/**
 * @typedef {object} Diff
 * @property {Int32Array} a per row: which line of the first run stands there; -1 for none
 * @property {Int32Array} b the same of the second
 * @property {Uint8Array} same per row
 * @property {Hunk[]} hunks
 * @property {Int32Array} rowOfA per line of the first run: its row
 * @property {Int32Array} rowOfB
 */

/** Which fields are set aside where bytes are not asked for. @param {By} by @returns {(name: string, field: any) => boolean} */
export function asideOf(by) {
  const names = new Set(by === "order" ? TIMES : [...TIMES, ...COUNTS]);
  // How far the lab had read when it wrote a line is a matter of time. Of a message
  // that was overtaken the field of this name says by which.
  return (name, field) => names.has(name) || (name === "behind" && Array.isArray(field));
}

/**
 * By what lines are told apart.
 * @param {string[]} rows the log, a line each
 * @param {number[]} instances of the run, in order
 * @param {By} by @param {boolean} exact
 * @returns {Promise<string[]>}
 */
export async function keysOf(rows, instances, by, exact) {
  if (exact) return rows;
  const strict = by === "order";
  const isAside = asideOf(by);
  const rank = new Map(instances.map((instance, place) => [instance, `#${place + 1}`]));
  const breathe = pace();
  /** @type {string[]} */
  const keys = [];
  for (const row of rows) {
    const line = JSON.parse(row);
    // What a run is called is no event of it; its table of instances is told by the lines about them.
    const own = (TABLES[line.event] ?? []).filter((field) => !strict || field !== "instances");
    const told = Object.entries(line).filter(([name, field]) => !isAside(name, field) && !own.includes(name));
    keys.push(JSON.stringify(strict ? told : told.map(([field, value]) => [field, INSTANCES.includes(field) ? (rank.get(value) ?? value) : value])));
    await breathe();
  }
  return keys;
}

/**
 * @param {string[]} a keys of the first run's lines @param {string[]} b
 * @param {By} by
 * @returns {Diff}
 */
export function aligned(a, b, by) {
  const pairs = by === "order" ? woven([], a.length, b.length) : matched(a, b);
  const diff = {
    a: Int32Array.from(pairs, ([one]) => one),
    b: Int32Array.from(pairs, ([, other]) => other),
    same: Uint8Array.from(pairs, ([one, other]) => (one >= 0 && other >= 0 && a[one] === b[other] ? 1 : 0)),
    rowOfA: new Int32Array(a.length),
    rowOfB: new Int32Array(b.length),
  };
  for (let row = 0; row < pairs.length; row += 1) {
    if (diff.a[row] >= 0) diff.rowOfA[diff.a[row]] = row;
    if (diff.b[row] >= 0) diff.rowOfB[diff.b[row]] = row;
  }
  return { ...diff, hunks: hunksOf(diff, a, b) };
}

/** @param {Pick<Diff, "a" | "b" | "same">} diff @param {string[]} keysA @param {string[]} keysB @returns {Hunk[]} */
function hunksOf({ a, b, same }, keysA, keysB) {
  /** How often a key stands unmatched in the one run more than in the other. @type {Map<string, number>} */
  const left = new Map();
  const count = (/** @type {string} */ key, /** @type {number} */ by) => left.set(key, (left.get(key) ?? 0) + by);
  same.forEach((equal, row) => {
    if (equal) return;
    if (a[row] >= 0) count(keysA[a[row]], 1);
    if (b[row] >= 0) count(keysB[b[row]], -1);
  });
  const elsewhere = (/** @type {number} */ row) =>
    (a[row] < 0 || (left.get(keysA[a[row]]) ?? 0) === 0) && (b[row] < 0 || (left.get(keysB[b[row]]) ?? 0) === 0);
  /** @type {Hunk[]} */
  const hunks = [];
  same.forEach((equal, row) => {
    if (equal) return;
    const last = hunks[hunks.length - 1];
    if (last !== undefined && last.to === row - 1) {
      last.to = row;
      last.moved &&= elsewhere(row);
    } else hunks.push({ from: row, to: row, moved: elsewhere(row) });
  });
  return hunks;
}

/* --- matching lines ------------------------------------------------------------------------- */

/** So many pairs of equal lines are looked through; of runs that have more only what the second has once is matched. */
const PAIRS_MOST = 1_000_000;

/**
 * Lines that are equal beside each other, in the order of both: what begins and
 * ends alike, and between them the longest common sequence, found among all
 * pairs of equal lines (Hunt and Szymanski).
 * @param {string[]} a @param {string[]} b @returns {[number, number][]}
 */
export function matched(a, b) {
  let [start, end, endB] = [0, a.length, b.length];
  while (start < end && start < endB && a[start] === b[start]) start += 1;
  for (; end > start && endB > start && a[end - 1] === b[endB - 1]; end -= 1) endB -= 1;
  /** Where each line stands in the second run, the last first: so a line has one partner in what rises. @type {Map<string, number[]>} */
  const places = new Map();
  for (let at = endB - 1; at >= start; at -= 1) addTo(places, b[at], at);
  const between = a.slice(start, end).map((key) => places.get(key) ?? []);
  const isMany = between.reduce((sum, found) => sum + found.length, 0) > PAIRS_MOST;
  /** @type {[number, number][]} */
  const pairs = [];
  between.forEach((found, index) => {
    if (!isMany || found.length === 1) for (const at of found) pairs.push([start + index, at]);
  });
  const alike = (/** @type {number} */ from, /** @type {number} */ to, /** @type {number} */ by) =>
    Array.from({ length: to - from }, (_, index) => /** @type {[number, number]} */ ([from + index, from + index + by]));
  return woven([...alike(0, start, 0), ...rising(pairs), ...alike(end, a.length, endB - end)], a.length, b.length);
}

/**
 * What matches, with what is between: that stands side by side as it comes.
 * @param {[number, number][]} anchors @param {number} countA @param {number} countB @returns {[number, number][]}
 */
function woven(anchors, countA, countB) {
  /** @type {[number, number][]} */
  const rows = [];
  let [i, j] = [0, 0];
  for (const [one, other] of [...anchors, /** @type {[number, number]} */ ([countA, countB])]) {
    while (i < one || j < other) rows.push([i < one ? i++ : -1, j < other ? j++ : -1]);
    if (one < countA) rows.push([one, other]);
    [i, j] = [one + 1, other + 1];
  }
  return rows;
}

/** The longest part in which the second numbers rise, too. @param {[number, number][]} pairs @returns {[number, number][]} */
function rising(pairs) {
  /** Ends of the best rows of each length, and who came before whom. @type {number[]} */
  const ends = [];
  const before = new Int32Array(pairs.length).fill(-1);
  pairs.forEach(([, value], index) => {
    const low = countWhile(ends.length, (place) => pairs[ends[place]][1] < value);
    before[index] = low === 0 ? -1 : ends[low - 1];
    ends[low] = index;
  });
  /** @type {[number, number][]} */
  const row = [];
  for (let at = ends.length === 0 ? -1 : ends[ends.length - 1]; at >= 0; at = before[at]) row.push(pairs[at]);
  return row.reverse();
}

/* --- going about ------------------------------------------------------------------------------ */

/** The last line of a run at or above a row; -1 for none. @param {Int32Array} lines per row @param {number} row */
export function lineAtRow(lines, row) {
  for (let at = Math.min(row, lines.length - 1); at >= 0; at -= 1) if (lines[at] >= 0) return lines[at];
  return -1;
}

/** The next difference after a row, or the last before it. @param {Diff} diff @param {number} row @param {1 | -1} direction @returns {Hunk | undefined} */
export function nextHunk({ hunks }, row, direction) {
  return direction > 0 ? hunks.find((hunk) => hunk.from > row) : hunks.findLast((hunk) => hunk.from < row);
}
