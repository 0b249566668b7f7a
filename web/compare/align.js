// Aligns the events of two logs and finds their differences. Pure functions.

import { addTo, countWhile } from "../log/lists.js";
import { pace } from "../utils/pace.js";

/** Times, durations and run identity, which differ between any two real runs. */
const TIMES = ["at_ns", "elapsed_ms", "after_ms", "identity"];
/** Sequence numbers, incarnations and event IDs. One extra event shifts all later ones, which is no real difference. */
const COUNTS = ["incarnation", "seq", "cause", "message", "behind", "number", "token", "request", "operation", "evidence"];
/** Each run uses new instance numbers, so instances are matched by their order. */
const INSTANCES = ["instance", "first_instance", "last_instance"];

/**
 * The fields of a run's first and last events that describe the run itself.
 * @type {Record<string, string[]>}
 */
const TABLES = {
  run_started: ["run", "scenario", "title", "predict", "begins", "settings", "variant", "fresh", "instances"],
  log_closed: ["pieces", "instances"],
};

/** @typedef {"order" | "lines"} By */
/** @typedef {{from: number, to: number, moved: boolean}} Hunk an inclusive range of differing rows; `moved` if they all occur elsewhere in the other run */
/**
 * @typedef {object} Diff
 * @property {Int32Array} a per row, the event of the first run; -1 for none
 * @property {Int32Array} b the same for the second run
 * @property {Uint8Array} same per row
 * @property {Hunk[]} hunks
 * @property {Int32Array} rowOfA the row of each event of the first run
 * @property {Int32Array} rowOfB
 */

/** Return a test for the fields that are ignored unless the comparison is exact. @param {By} by @returns {(name: string, field: any) => boolean} */
export function asideOf(by) {
  const names = new Set(by === "order" ? TIMES : [...TIMES, ...COUNTS]);
  // As a list, `behind` says how far the orchestrator had read, which depends on timing. On an overtaken
  // message it names the overtaking message, which is a real difference.
  return (name, field) => names.has(name) || (name === "behind" && Array.isArray(field));
}

/**
 * Compute the key by which each event is compared.
 * @param {string[]} rows the lines of the log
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
    // Ignore the run's name, and its table of instances, which their own events repeat.
    const own = (TABLES[line.event] ?? []).filter((field) => !strict || field !== "instances");
    const fields = Object.entries(line).filter(([name, field]) => !isAside(name, field) && !own.includes(name));
    keys.push(JSON.stringify(strict ? fields : fields.map(([field, value]) => [field, INSTANCES.includes(field) ? (rank.get(value) ?? value) : value])));
    await breathe();
  }
  return keys;
}

/**
 * @param {string[]} a the keys of the first run's events @param {string[]} b
 * @param {By} by
 * @returns {Diff}
 */
export function aligned(a, b, by) {
  const pairs = by === "order" ? withUnmatched([], a.length, b.length) : matched(a, b);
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
  /** For each key, the unmatched occurrences in one run minus those in the other. @type {Map<string, number>} */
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

/* --- matching events ------------------------------------------------------------------------ */

/** The limit on pairs of equal events. Above it, only events that are unique in the second run are matched. */
const PAIRS_MOST = 1_000_000;

/**
 * Match equal events in order: the common prefix and suffix, and between them the longest common subsequence
 * (Hunt and Szymanski).
 * @param {string[]} a @param {string[]} b @returns {[number, number][]}
 */
export function matched(a, b) {
  let [start, end, endB] = [0, a.length, b.length];
  while (start < end && start < endB && a[start] === b[start]) start += 1;
  for (; end > start && endB > start && a[end - 1] === b[endB - 1]; end -= 1) endB -= 1;
  /** Each key's positions in the second run, in descending order, so that an increasing subsequence uses an event only once. @type {Map<string, number[]>} */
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
  return withUnmatched([...alike(0, start, 0), ...rising(pairs), ...alike(end, a.length, endB - end)], a.length, b.length);
}

/**
 * Return all rows: the matched pairs, and the unmatched events between them, paired by position.
 * @param {[number, number][]} anchors @param {number} countA @param {number} countB @returns {[number, number][]}
 */
function withUnmatched(anchors, countA, countB) {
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

/** Return the longest subsequence whose second numbers also increase. @param {[number, number][]} pairs @returns {[number, number][]} */
function rising(pairs) {
  /** The last element of the best subsequence of each length, and each element's predecessor. @type {number[]} */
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

/* --- navigation ------------------------------------------------------------------------------- */

/** Return a run's last event at or before a row, or -1. @param {Int32Array} lines per row @param {number} row */
export function lineAtRow(lines, row) {
  for (let at = Math.min(row, lines.length - 1); at >= 0; at -= 1) if (lines[at] >= 0) return lines[at];
  return -1;
}

/** The next difference after a row, or the last before it. @param {Diff} diff @param {number} row @param {1 | -1} direction @returns {Hunk | undefined} */
export function nextHunk({ hunks }, row, direction) {
  return direction > 0 ? hunks.find((hunk) => hunk.from > row) : hunks.findLast((hunk) => hunk.from < row);
}
