// From files to lines: reading, checking, merging.
//
// A run is a folder; `events.jsonl` in it is the merged log. Where that is
// missing, the nodes' own logs are merged here, each node's order kept and
// causes before what they caused.

/** @import {Catalogue, Line} from "./types.d.ts" */

import { lineId, lineOf, problem } from "./lines.js";
import { merge } from "./order.js";
import { words } from "../words.js";

/** A file that cannot be shown; the text says what, where, and what to do. */
export class LogError extends Error {}

export const MERGED = "events.jsonl";
/** What may stand beside a log. */
export const COMPANIONS = ["run.json", "verdict.json", "why.json"];

/** Which of a run's files are read as its log: the merged one, else each writer's own. @param {string[]} files */
export function logsAmong(files) {
  // The history is no log of a node, though it ends like one.
  return files.includes(MERGED) ? [MERGED] : files.filter((file) => file.endsWith(".jsonl") && file !== "history.jsonl").sort();
}

/**
 * Read the text of one log file.
 * @param {Catalogue} catalogue @param {string} name @param {string} text
 * @returns {{lines: Line[], torn: boolean}} `torn`: an unfinished last line was left out
 */
function readLog(catalogue, name, text) {
  const rows = text.split("\n");
  /** @type {Line[]} */
  const lines = [];
  for (const [index, row] of rows.entries()) {
    if (row.trim() === "") continue;
    const line = parsed(row, lineOf);
    const wrong = line === undefined ? words.notJson : problem(catalogue, line);
    if (wrong === null) lines.push(line);
    else if (index < rows.length - 1) throw new LogError(words.badLine(name, index + 1, wrong, index === 0));
    // A line ends in a newline: what follows the last one was never finished.
    else if (lines.length > 0) return { lines, torn: true };
    else throw new LogError(words.badLine(name, 1, words.notJson, true));
  }
  return { lines, torn: false };
}

/** @param {string} row @param {(row: string) => any} [parse] @returns {any} undefined when it is no JSON */
export function parsed(row, parse = JSON.parse) {
  try {
    return parse(row);
  } catch {
    return undefined;
  }
}

/**
 * Make a run of the files of a folder, or of single logs.
 * @param {Catalogue} catalogue
 * @param {Map<string, string>} files texts by name
 * @param {string} name how the run is called when no file says so
 */
export function openFiles(catalogue, files, name) {
  const logs = logsAmong([...files.keys()]);
  if (logs.length === 0) throw new LogError(words.noLog(name));
  const read = logs.map((file) => readLog(catalogue, file, /** @type {string} */ (files.get(file))));
  const all = read.flatMap((log) => log.lines);
  const lines = logs.length > 1 || isJumbled(all) ? merge(all) : all;
  if (lines.length === 0) throw new LogError(words.emptyLog(name));
  return {
    lines,
    torn: read.some((log) => log.torn),
    meta: runTable(files),
    verdict: companion(files, "verdict.json"),
    why: companion(files, "why.json"),
  };
}

/** Whether an effect stands before its cause, as where a machine prints what several nodes wrote. @param {Line[]} lines */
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
 * The table of the run that stands beside a log. Whoever breaks there must be
 * told that it is the table: the log may be a right one.
 * @param {Map<string, string>} files @returns {any} null when there is none
 */
export function runTable(files) {
  const table = companion(files, TABLE);
  if (membersOf(table).some((one) => typeof one !== "string" || !MEMBER.test(one))) throw new LogError(words.oddMembers(TABLE));
  return table;
}

/**
 * What stands beside a log, such as run.json.
 * @param {Map<string, string>} files @param {string} name @returns {any} null when there is none
 */
export function companion(files, name) {
  const text = files.get(name);
  if (text === undefined) return null;
  const object = parsed(text);
  if (typeof object !== "object" || object === null) throw new LogError(words.badCompanion(name));
  return object;
}

/** @param {any} table of a run, or null @returns {string[]} */
export const membersOf = (table) => (Array.isArray(table?.members) ? table.members : []);
