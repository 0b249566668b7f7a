// Opens the log of a Multi-Paxos run. A long log is indexed piece by piece, and stays in its file.

/** @import {Catalogue, Line} from "../log/types.d.ts" */
/** @import {Opened, Progress} from "../open/log.js" */

import { LATENCY, LogError, companion, runTable } from "../log/files.js";
import { readLatency } from "../log/latency.js";
import { LogReader } from "../log/reading.js";
import { words } from "../words.js";
import { MultiLog } from "./log.js";
import { MultiRun } from "./run.js";

/** The page handles input between two pieces. */
const PIECE_BYTES = 1 << 20;

/**
 * Open a run whose events are in memory.
 * @param {Catalogue} catalogue @param {{lines: Line[], torn: boolean}} read @param {Map<string, string>} files the accompanying files @param {string} name
 */
export function openLines(catalogue, { lines, torn }, files, name) {
  const run = new MultiRun(catalogue, new MultiLog(), runTable(files));
  for (const line of lines) run.log.add(line);
  return opened(run, torn, files, name);
}

/**
 * @param {Catalogue} catalogue
 * @param {File} file
 * @param {Map<string, string>} files the accompanying files
 * @param {string} name
 * @param {Progress} progress
 */
export async function openFile(catalogue, file, files, name, progress) {
  const log = new MultiLog(file);
  const run = new MultiRun(catalogue, log, runTable(files));
  let end = 0;
  const reader = new LogReader(catalogue, file.name, [], (line, size) => {
    end += size;
    log.add(line, end);
  });
  for (let from = 0; from < file.size; from += PIECE_BYTES) {
    reader.take(new Uint8Array(await file.slice(from, from + PIECE_BYTES).arrayBuffer()));
    progress(Math.min((from + PIECE_BYTES) / file.size, 1));
  }
  const torn = reader.finish() !== null;
  if (log.length === 0) throw new LogError(words.emptyLog(name));
  return opened(run, torn, files, name);
}

/**
 * @param {MultiRun} run
 * @param {boolean} torn
 * @param {Map<string, string>} files
 * @param {string} name
 * @returns {Promise<Opened>}
 */
async function opened(run, torn, files, name) {
  const { log, meta } = run;
  run.judge(companion(files, "verdict.json"), companion(files, "why.json"));
  run.latency = readLatency(files.get(LATENCY));
  const { timeline } = await run.locate({});
  return { name, timeline, notice: [...(torn ? [words.tornLog] : []), ...gapNotices(log)].join(" ") || null, meta };
}

/** Return messages about missing and duplicate events, if there are any. @param {MultiLog} log */
function gapNotices({ parts, names, repeated }) {
  const twice = repeated.length === 0 ? [] : [words.twice(repeated.length, repeated[0])];
  const holed = [...parts]
    .map(([start, part]) => ({ ...part, start, lacks: part.last - part.first + 1 - part.count }))
    .filter(({ lacks }) => lacks > 0);
  if (holed.length === 0) return twice;
  const { start, first } = holed[0];
  let seq = first;
  while (names.get(`${start}/${seq}`) >= 0) seq += 1;
  const missing = holed.reduce((sum, { lacks }) => sum + lacks, 0);
  return [words.gap(missing, [...new Set(holed.map(({ node }) => node))], `${start}/${seq}`), ...twice];
}
