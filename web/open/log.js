// Opens a run of any size. All events of a short run are kept in memory. For a long run only the
// index is kept, and events are loaded on demand from the server or the file. A worker builds
// the index, and index_cache.js keeps that of a served run for the next opening.

/** @import {Catalogue, Line} from "../log/types.d.ts" */
/** @import {Reader} from "../log/store.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { Core, namesIn } from "../log/core.js";
import { LATENCY, LogError, MERGED, checkLimits, companion, isCompanion, logsAmong, membersOf, openFiles, runTable } from "../log/files.js";
import { verdictMismatch } from "../log/foreign_verdict.js";
import { plainFiles } from "../log/formats.js";
import { readLatency } from "../log/latency.js";
import { isMulti, loadMulti, startsAsMulti } from "./protocol.js";
import { LineStore } from "../log/store.js";
import { gapNotices } from "../log/gaps.js";
import { buildTimeline, indexedTimeline, withVerdict, withWhy } from "../log/timeline.js";
import { decodeColumns } from "../log/columns.js";
import { LoadError, get, getLarge, isLost, retried } from "../log/loader.js";
import { fetchFiles, readFiles } from "../log/source.js";
import { logWords } from "../log/words.js";
import { words } from "../words.js";
import { cacheEntryOf } from "./index_cache.js";
import { workerAt } from "../log/trusted.js";

/** The maximum size of a log that is kept in memory. */
export const MEMORY_BYTES = 5_000_000;

/** The part of the progress bar that stands for the download of a long log. The rest is for indexing. */
const DOWNLOAD_PART = 0.2;

/** @typedef {(part: number) => void} Progress from 0 to 1 */
/** @typedef {{name: string, timeline: Timeline, notice: string | null, meta: any}} Opened */
/** @typedef {NonNullable<ReturnType<typeof decodeColumns>>} Index */

/**
 * Open the run in a directory on the server.
 * @param {Catalogue} catalogue @param {string} address relative to the page
 * @param {string[]} files the names of the files in that directory @param {string} name @param {Progress} [progress] @param {number} [bytes] the size of the merged log, if known
 * @returns {Promise<Opened>}
 */
export async function openAt(catalogue, address, files, name, progress = () => {}, bytes = 0) {
  const isShort = bytes <= MEMORY_BYTES || !files.includes(MERGED);
  const given = await fetchFiles(address, isShort ? files : files.filter(isCompanion));
  const opened = isShort ? openShort(catalogue, given, name) : openLongAt(catalogue, address, given, name, progress, bytes);
  return withoutForeignVerdict(await opened, given);
}

/**
 * @param {Catalogue} catalogue @param {string} address @param {Map<string, string>} given the accompanying files
 * @param {string} name @param {Progress} progress @param {number} bytes
 */
async function openLongAt(catalogue, address, given, name, progress, bytes) {
  const path = `${address}/${MERGED}`;
  const members = membersOf(runTable(given));
  /** @param {ArrayBuffer} columns */
  const open = (columns) => withColumns(catalogue, columns, given, name, (size) => rangesOf(path, size));
  const entry = await cacheEntryOf(path, { catalogue, members });
  try {
    const cached = await entry.read();
    if (cached !== null) return open(cached);
  } catch (error) {
    // A `LogError` is about an accompanying file such as run.json, so rebuilding the index would
    // not help.
    if (error instanceof LogError) throw error;
    console.warn(error);
  }
  const log = new File([await getLarge(path, (count) => progress(DOWNLOAD_PART * Math.min(count / bytes, 1)))], MERGED);
  /** @type {Progress} */
  const indexed = (part) => progress(DOWNLOAD_PART + (1 - DOWNLOAD_PART) * part);
  return openLong(catalogue, log, given, name, indexed, async (columns) => {
    await entry.write(columns);
    return open(columns);
  });
}

/**
 * Open files that the user dropped or selected.
 * @param {Catalogue} catalogue @param {File[]} dropped @param {string} name @param {Progress} [progress]
 * @returns {Promise<Opened>}
 */
export async function openDropped(catalogue, dropped, name, progress = () => {}) {
  const files = await plainFiles(dropped);
  const logs = logsAmong(files.map((file) => file.name));
  const long = files.find((file) => logs.length === 1 && file.name === logs[0] && file.size > MEMORY_BYTES);
  const given = await readFiles(long === undefined ? files : files.filter((file) => isCompanion(file.name)));
  if (long === undefined) return withoutForeignVerdict(await openShort(catalogue, given, name), given);
  /** @type {Reader} */
  const read = (from, to) => long.slice(from, to).text();
  const opened = await openLong(catalogue, long, given, name, progress, (columns) => withColumns(catalogue, columns, given, name, () => read));
  return withoutForeignVerdict(opened, given);
}

/**
 * Remove a verdict that is not this log's, and the explanations that came with it.
 * @param {Opened} opened @param {Map<string, string>} given @returns {Promise<Opened>}
 */
async function withoutForeignVerdict(opened, given) {
  const verdict = companion(given, "verdict.json");
  const mismatch = verdict === null ? null : verdictMismatch(verdict, opened.meta, opened.timeline);
  if (mismatch === null) return opened;
  const run = opened.timeline.multi?.run;
  run?.judge(null, null);
  const timeline = run === undefined ? withWhy(withVerdict(opened.timeline, null), null) : (await run.locate({})).timeline;
  return { ...opened, timeline, notice: [opened.notice, logWords.foreignVerdict(mismatch)].filter(Boolean).join(" ") };
}

/** Open a run of either protocol from the contents of its files. @param {Catalogue} catalogue @param {Map<string, string>} texts @param {string} name */
export async function openShort(catalogue, texts, name) {
  const run = openFiles(catalogue, texts, name);
  return run.lines.some(isMulti) ? (await loadMulti()).openLines(catalogue, run, texts, name) : openTexts(catalogue, texts, name, run);
}

/**
 * Open a single-decree run from the contents of its files.
 * @param {Catalogue} catalogue @param {Map<string, string>} texts by file @param {string} name
 * @param {ReturnType<typeof openFiles>} [run] the parsed files
 * @returns {Opened}
 */
export function openTexts(catalogue, texts, name, run = openFiles(catalogue, texts, name)) {
  try {
    const timeline = buildTimeline(catalogue, run);
    timeline.core.merged = texts.get(MERGED);
    timeline.core.latency = readLatency(texts.get(LATENCY));
    return { name, timeline, notice: noticed(run.torn, timeline), meta: run.meta };
  } catch (error) {
    // Individually valid events can still contradict each other. Show a short error, and log the
    // details to the browser console.
    console.warn(error);
    throw new LogError(words.damaged(error instanceof Error ? error.message : String(error)));
  }
}

/**
 * @param {Catalogue} catalogue @param {File} log @param {Map<string, string>} given @param {string} name @param {Progress} progress
 * @param {(columns: ArrayBuffer) => Opened | Promise<Opened>} openIndex opens a single-decree run from its index
 */
async function openLong(catalogue, log, given, name, progress, openIndex) {
  await checkLimits(log, log.name);
  if (await startsAsMulti(log)) return (await loadMulti()).openFile(catalogue, log, given, name, progress);
  const request = { blob: log, name: log.name, catalogue, members: membersOf(runTable(given)) };
  return openIndex(await retried(() => madeIndex(request, progress)));
}

/**
 * @param {{blob: Blob, name: string, catalogue: Catalogue, members: string[]}} request @param {Progress} progress
 * @returns {Promise<ArrayBuffer>}
 */
function madeIndex(request, progress) {
  const worker = workerAt(new URL("../log/index_worker.js", import.meta.url));
  const made = new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => {
      if (data.columns !== undefined) resolve(data.columns);
      else if (data.trouble !== undefined) reject(new LogError(data.trouble));
      else progress(data.part);
    };
    // If the script could not be loaded, the event is not an ErrorEvent.
    worker.onerror = (event) => reject(event instanceof ErrorEvent ? new LogError(logWords.workerFailed) : new LoadError(logWords.workerFailed, "lost"));
    worker.postMessage(request);
  });
  return made.finally(() => worker.terminate());
}

/**
 * @param {Catalogue} catalogue @param {ArrayBuffer} encoded the index @param {Map<string, string>} given @param {string} name
 * @param {(size: number) => Reader} readerOf returns the reader of the log, which has this size in bytes
 * @returns {Opened}
 */
function withColumns(catalogue, encoded, given, name, readerOf) {
  const index = decodeColumns(encoded);
  if (index === null || !leadsNowhereElse(catalogue, index)) throw new Error("the log's index is damaged");
  const { tables, small } = index;
  const meta = runTable(given);
  const known = /** @type {import("../log/core.js").Known} */ ({ ...small, tables, names: namesIn(tables, small.nodes) });
  const { count, columns } = tables.lines;
  const store = new LineStore(columns.size, count, readerOf(small.size), (trouble) => core.loaded(trouble));
  const shared = sharedLines(tables);
  const core = new Core(catalogue, known, (at) => shared.get(at) ?? store.line(at), meta);
  core.store = store;
  core.latency = readLatency(given.get(LATENCY));
  const timeline = indexedTimeline(core, companion(given, "verdict.json"), companion(given, "why.json"));
  return { name, timeline, notice: noticed(small.torn, timeline), meta };
}

/**
 * Check that the references of every event in an index are in range. Otherwise a damaged index
 * would crash the web UI later, when the user steps to the affected event.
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

/**
 * Return a notice about truncated, missing or duplicate events, or null.
 * @param {boolean} torn @param {Timeline} timeline @returns {string | null}
 */
function noticed(torn, timeline) {
  return [...(torn ? [words.tornLog] : []), ...gapNotices(timeline)].join(" ") || null;
}

/**
 * Parse the events that affect every instance. The index contains their full text.
 * @param {Record<string, import("../log/columns.js").Table>} tables
 */
function sharedLines({ shared, sharedText }) {
  const rows = new TextDecoder().decode(sharedText.full("byte")).split("\n");
  /** @type {Map<number, Line>} */
  const lines = new Map();
  for (let place = 0; place < shared.count; place += 1) lines.set(shared.columns.at[place], JSON.parse(rows[place]));
  return lines;
}

/**
 * Return a function that reads byte ranges of a log on the server.
 * @param {string} address @param {number} size @returns {Reader}
 */
function rangesOf(address, size) {
  /** The entire log, if the server does not support range requests. @type {Promise<Blob> | null} */
  let whole = null;
  return async (from, to) => {
    if (whole !== null) return (await whole).slice(from, to).text();
    const response = await get(address, { headers: { Range: `bytes=${from}-${to - 1}` } }).catch((error) => {
      // The run was loaded from this server, so report that it has stopped answering.
      throw isLost(error) ? new LogError(logWords.serverGone) : error;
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
