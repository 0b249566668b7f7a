// Opening a run, whatever its size: a short one is kept in memory line by
// line; of a long one the index is, and lines come from the server or the file
// when they are looked at. A server has an index ready; that of a dropped file
// is made here, by a worker.

/** @import {Catalogue, Line} from "./types.d.ts" */
/** @import {Reader} from "./store.js" */
/** @import {Timeline} from "./timeline.js" */

import { Core, namesIn } from "./core.js";
import { COMPANIONS, LogError, MERGED, companion, logsAmong, membersOf, openFiles, runTable } from "./files.js";
import { plainFiles } from "./forms.js";
import { LineStore } from "./store.js";
import { gapNotices } from "./gaps.js";
import { buildTimeline, indexedTimeline } from "./timeline.js";
import { decodeColumns } from "./columns.js";
import { fetchFiles, get, readFiles } from "./source.js";
import { logWords } from "./words.js";
import { words } from "../words.js";
import { bytesOf } from "./packing.js";
import { workerAt } from "./trusted.js";

/** Up to so many bytes a log is kept in memory. */
export const MEMORY_BYTES = 5_000_000;

/** @typedef {(part: number) => void} Progress from 0 to 1 */
/** @typedef {{name: string, timeline: Timeline, notice: string | null, meta: any}} Opened */
/** @typedef {NonNullable<ReturnType<typeof decodeColumns>>} Index */

/**
 * The run in any folder of the server.
 * @param {Catalogue} catalogue @param {string} address relative to the page
 * @param {string[]} files in it @param {string} name @param {Progress} [progress] @param {number} [bytes] of the merged log, where known
 * @returns {Promise<Opened>}
 */
export async function openAt(catalogue, address, files, name, progress = () => {}, bytes = 0) {
  if (bytes <= MEMORY_BYTES || !files.includes(MERGED)) return openTexts(catalogue, await fetchFiles(address, files), name);
  const given = await fetchFiles(address, files.filter((file) => COMPANIONS.includes(file)));
  const log = `${address}/${MERGED}`;
  const columns = await servedIndex(`${address}/columns.bin`, progress);
  try {
    const index = columns === null ? null : decodeColumns(columns);
    if (index?.small.size === bytes) return withColumns(catalogue, index, given, name, rangesOf(log, bytes));
  } catch (error) {
    // What is wrong with a file beside the log, no other index mends.
    if (error instanceof LogError) throw error;
    console.warn(error);
  }
  // No index is to be had, or a damaged one, or that of another log: make it here.
  return openLong(catalogue, new File([await (await get(log)).blob()], MERGED), given, name, progress);
}

/**
 * Files that were dropped or picked.
 * @param {Catalogue} catalogue @param {File[]} dropped @param {string} name @param {Progress} [progress]
 * @returns {Promise<Opened>}
 */
export async function openDropped(catalogue, dropped, name, progress = () => {}) {
  const files = await plainFiles(dropped);
  const logs = logsAmong(files.map((file) => file.name));
  const long = files.find((file) => logs.length === 1 && file.name === logs[0] && file.size > MEMORY_BYTES);
  if (long === undefined) return openTexts(catalogue, await readFiles(files), name);
  return openLong(catalogue, long, await readFiles(files.filter((file) => COMPANIONS.includes(file.name))), name, progress);
}

/**
 * A run whose files are in memory.
 * @param {Catalogue} catalogue @param {Map<string, string>} texts by file @param {string} name
 * @returns {Opened}
 */
export function openTexts(catalogue, texts, name) {
  const run = openFiles(catalogue, texts, name);
  try {
    const timeline = buildTimeline(catalogue, run);
    timeline.core.merged = texts.get(MERGED);
    return { name, timeline, notice: noticed(run.torn, timeline), meta: run.meta };
  } catch (error) {
    // Lines that fit the format may still contradict each other: say so, and
    // leave the details to whoever opens the console.
    console.warn(error);
    throw new LogError(words.damaged(error instanceof Error ? error.message : String(error)));
  }
}

/** @param {Catalogue} catalogue @param {File} log @param {Map<string, string>} given @param {string} name @param {Progress} progress */
async function openLong(catalogue, log, given, name, progress) {
  const index = decodeColumns(await madeIndex({ blob: log, name: log.name, catalogue, members: membersOf(runTable(given)) }, progress));
  if (index === null) throw new LogError(logWords.notIndexed);
  return withColumns(catalogue, index, given, name, (from, to) => log.slice(from, to).text());
}

/**
 * @param {{blob: Blob, name: string, catalogue: Catalogue, members: string[]}} request @param {Progress} progress
 * @returns {Promise<ArrayBuffer>}
 */
function madeIndex(request, progress) {
  const worker = workerAt(new URL("./index_worker.js", import.meta.url));
  const made = new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => {
      if (data.columns !== undefined) resolve(data.columns);
      else if (data.trouble !== undefined) reject(new LogError(data.trouble));
      else progress(data.part);
    };
    worker.onerror = () => reject(new LogError(logWords.workerFailed));
    worker.postMessage(request);
  });
  return made.finally(() => worker.terminate());
}

/**
 * @param {Catalogue} catalogue @param {Index} index @param {Map<string, string>} given @param {string} name @param {Reader} read
 * @returns {Opened}
 */
function withColumns(catalogue, index, given, name, read) {
  const { tables, small } = index;
  if (!leadsNowhereElse(catalogue, index)) throw new Error("the index leads out of its tables");
  const meta = runTable(given);
  const known = /** @type {import("./core.js").Known} */ ({ ...small, tables, names: namesIn(tables, small.nodes) });
  const { count, columns } = tables.lines;
  const store = new LineStore(columns.size, count, read, (trouble) => core.loaded(trouble));
  const shared = sharedLines(tables);
  const core = new Core(catalogue, known, (at) => shared.get(at) ?? store.line(at), meta);
  core.store = store;
  const timeline = indexedTimeline(core, companion(given, "verdict.json"), companion(given, "why.json"));
  return { name, timeline, notice: noticed(small.torn, timeline), meta };
}

/**
 * Whether what every line of an index leads to is there: a damaged one would
 * break the page later, at whatever moment somebody steps there.
 * @param {Catalogue} catalogue @param {Index} index
 */
function leadsNowhereElse(catalogue, { tables, small }) {
  const { event, node, head, flight } = tables.lines.columns;
  const known = small.events.every((/** @type {string} */ name) => Object.hasOwn(catalogue.events, name));
  for (let at = 0; at < tables.lines.count; at += 1) {
    if (event[at] >= small.events.length || node[at] >= small.nodes.length) return false;
    if (head[at] < 0 || head[at] > at || flight[at] < -1 || flight[at] >= tables.flights.count) return false;
  }
  return known;
}

/** What to say of a log that is not whole. @param {boolean} torn @param {Timeline} timeline @returns {string | null} */
function noticed(torn, timeline) {
  return [...(torn ? [words.tornLog] : []), ...gapNotices(timeline)].join(" ") || null;
}

/** The lines that concern every instance: an index holds them. @param {Record<string, import("./columns.js").Table>} tables */
function sharedLines({ shared, sharedText }) {
  const rows = new TextDecoder().decode(sharedText.full("byte")).split("\n");
  /** @type {Map<number, Line>} */
  const lines = new Map();
  for (let place = 0; place < shared.count; place += 1) lines.set(shared.columns.at[place], JSON.parse(rows[place]));
  return lines;
}

/** The index that the server has or makes; null where there is none. @param {string} address @param {Progress} progress */
async function servedIndex(address, progress) {
  const { status, headers, body } = await get(address, {}, [404]);
  if (status === 404 || body === null) return null;
  // Where a host packs the bytes, this is how many they are then.
  const total = Number(headers.get("Content-Length"));
  return bytesOf(body, (count) => progress(total > 0 ? Math.min(count / total, 1) : 0), total);
}

/** Bytes of a served log. @param {string} address @param {number} size @returns {Reader} */
function rangesOf(address, size) {
  /** Where the server knows no ranges, the whole. @type {Promise<Blob> | null} */
  let whole = null;
  return async (from, to) => {
    if (whole !== null) return (await whole).slice(from, to).text();
    const response = await get(address, { headers: { Range: `bytes=${from}-${to - 1}` } }).catch((error) => {
      // There was a server, or nothing of this run would be here.
      throw error instanceof LogError && error.message === words.noServer ? new LogError(logWords.serverGone) : error;
    });
    if (response.status !== 206) {
      whole = response.blob();
      return (await whole).slice(from, to).text();
    }
    const total = response.headers.get("Content-Range")?.split("/")[1];
    if (total !== undefined && total !== "*" && Number(total) !== size) throw new LogError(logWords.changed);
    return response.text();
  };
}
