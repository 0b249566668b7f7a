// Reads log files, validates their events and merges them.
//
// A run is a directory, and its `events.jsonl` is the merged log. If that file is missing, the
// nodes' own logs are merged here, so that each node's order is kept and causes precede their
// effects.

/** @import {Catalogue, Line} from "./types.d.ts" */

import { isValidBefore } from "./before.js";
import { LINE_BYTES, LineLimits, exceeded, rowsOf } from "./limits.js";
import { lineId, lineOf, problem } from "./lines.js";
import { hasEarlyReply, merge } from "./order.js";
import { logWords } from "./words.js";
import { words } from "../words.js";

/** A file cannot be displayed. The message says what is wrong, where, and what to do. */
export class LogError extends Error {}

export const MERGED = "events.jsonl";
/** The optional files that accompany a log. */
export const COMPANIONS = ["run.json", "verdict.json", "why.json"];
/** The data of the latency chart, which only some runs have. */
export const LATENCY = "latency.json";

/** @param {string} file */
export const isCompanion = (file) => file === LATENCY || COMPANIONS.includes(file);

const SCAN_BYTES = 8 << 20;
const NEWLINE = 10;

/** Select the log files of a run: the merged log if there is one, or else the per-node logs. @param {string[]} files */
export function logsAmong(files) {
  // history.jsonl has the same extension, but is not a node's log.
  return files.includes(MERGED) ? [MERGED] : files.filter((file) => file.endsWith(".jsonl") && file !== "history.jsonl").sort();
}

/**
 * Split a log into lines, and throw at the first one that exceeds a limit.
 * @param {string} name @param {string} text @param {(row: string) => string} [convert] applied to each line first
 */
export function limitedRows(name, text, convert = (row) => row) {
  const limits = new LineLimits();
  return Array.from(rowsOf(text), (given, index) => {
    const row = convert(given);
    refuseOverLimit(limits.exceeded(row), name, index + 1);
    return row;
  });
}

/**
 * Throw if a line of a long log exceeds a limit. This takes a small fraction of the time to parse
 * the log, so an error near its end is reported early.
 * @param {Blob} log @param {string} name
 */
export async function checkLimits(log, name) {
  const limits = new LineLimits();
  const read = async (/** @type {number} */ from, /** @type {number} */ size) => new Uint8Array(await log.slice(from, from + size).arrayBuffer());
  let number = 0;
  for (let start = 0; start < log.size; ) {
    // Each piece starts with a line. If that line is longer than the piece, read up to the limit.
    let bytes = await read(start, SCAN_BYTES);
    if (!bytes.includes(NEWLINE)) bytes = await read(start, LINE_BYTES + 1);
    let from = 0;
    for (let to = bytes.indexOf(NEWLINE); to >= 0; to = bytes.indexOf(NEWLINE, from)) {
      refuseOverLimit(limits.exceededIn(bytes, from, to), name, ++number);
      from = to + 1;
    }
    if (from === 0) return refuseOverLimit(limits.exceededIn(bytes, 0, bytes.length), name, number + 1);
    start += from;
  }
}

/** @param {string | null} limit the limit that is exceeded, if any @param {string} name @param {number} [line] */
export function refuseOverLimit(limit, name, line) {
  if (limit !== null) throw new LogError(logWords.overLimit(line === undefined ? name : logWords.atLine(name, line), limit));
}

/**
 * Parse and validate one log file.
 * @param {Catalogue} catalogue @param {string} name @param {string[]} rows
 * @returns {{lines: Line[], torn: boolean}} `torn` is true if a truncated last line was skipped
 */
function readLog(catalogue, name, rows) {
  /** @type {Line[]} */
  const lines = [];
  for (const [index, row] of rows.entries()) {
    if (row.trim() === "") continue;
    const line = parsed(row, lineOf);
    const wrong = line === undefined ? words.notJson : problem(catalogue, line);
    if (wrong === null) lines.push(line);
    else if (index < rows.length - 1) throw new LogError(words.badLine(name, index + 1, wrong, index === 0));
    // Every complete line ends with a newline, so invalid text after the last one is a truncated
    // line.
    else if (lines.length > 0) return { lines, torn: true };
    else throw new LogError(words.badLine(name, 1, words.notJson, true));
  }
  return { lines, torn: false };
}

/** @param {string} row @param {(row: string) => any} [parse] @returns {any} undefined if the text is not JSON */
export function parsed(row, parse = JSON.parse) {
  try {
    return parse(row);
  } catch {
    return undefined;
  }
}

/**
 * Read a run from the files of a run directory, or from individual logs.
 * @param {Catalogue} catalogue
 * @param {Map<string, string>} files the contents of each file, by name
 * @param {string} name the name of the run, for error messages
 */
export function openFiles(catalogue, files, name) {
  const logs = logsAmong([...files.keys()]);
  if (logs.length === 0) throw new LogError(words.noLog(name));
  // Apply the limits to every file before parsing the first.
  const rows = logs.map((file) => limitedRows(file, /** @type {string} */ (files.get(file))));
  const read = logs.map((file, at) => readLog(catalogue, file, rows[at]));
  const all = read.flatMap((log) => log.lines);
  const lines = logs.length > 1 || isJumbled(all) || hasEarlyReply(all) ? merge(all) : all;
  if (lines.length === 0) throw new LogError(words.emptyLog(name));
  return {
    lines,
    torn: read.some((log) => log.torn),
    meta: runTable(files),
    verdict: companion(files, "verdict.json"),
    why: companion(files, "why.json"),
  };
}

/**
 * Return whether an effect precedes its cause, as can happen in the combined output of several
 * nodes.
 * @param {Line[]} lines
 */
function isJumbled(lines) {
  const seen = new Set();
  const awaited = new Set();
  for (const line of lines) {
    const name = lineId(line);
    if (awaited.has(name)) return true;
    seen.add(name);
    if (line.cause !== undefined && !seen.has(line.cause)) awaited.add(line.cause);
  }
  return false;
}

const TABLE = "run.json";
const MEMBER = /^n[1-9][0-9]{0,15}$/;

/**
 * Read and validate run.json. Errors name that file, so that the user does not look for the problem
 * in the log.
 * @param {Map<string, string>} files @returns {any} null if the file is missing
 */
export function runTable(files) {
  const table = companion(files, TABLE);
  if (membersOf(table).some((one) => typeof one !== "string" || !MEMBER.test(one))) throw new LogError(words.oddMembers(TABLE));
  if (table?.before !== undefined && !isValidBefore(table.before)) throw new LogError(words.oddBefore(TABLE));
  return table;
}

/**
 * Parse a JSON file that accompanies the log, such as run.json.
 * @param {Map<string, string>} files @param {string} name @returns {any} null if the file is missing
 */
export function companion(files, name) {
  const text = files.get(name);
  if (text === undefined) return null;
  // The verdict and the explanations quote events, so they can be much larger than run.json.
  refuseOverLimit(exceeded(text, name === TABLE ? 1 : 5), name);
  const object = parsed(text);
  if (typeof object !== "object" || object === null) throw new LogError(words.badCompanion(name));
  return object;
}

/** @param {any} table the contents of run.json, or null @returns {string[]} */
export const membersOf = (table) => (Array.isArray(table?.members) ? table.members : []);
