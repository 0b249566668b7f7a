// Loads the files of a run, from the web UI's server or from files that the user dropped.

import { LogError, isCompanion, logsAmong } from "./files.js";
import { refuseTooLarge } from "./formats.js";
import { words } from "../words.js";

/** The number of attempts per request, and the delay between them. */
const TRIES = 4;
const TRY_AGAIN_MS = 250;

/**
 * Fetch a path from the server. A failure throws a `LogError` with a message for the user.
 * @param {string} path @param {RequestInit} [request] @param {number[]} [allowed] error statuses to return instead of throwing
 * @returns {Promise<Response>}
 */
export async function get(path, request, allowed = []) {
  let response;
  for (let left = TRIES - 1; response === undefined; left -= 1) {
    try {
      response = await fetch(path, request);
    } catch {
      // Retry, because browsers abort requests when the machine's network interfaces change, which
      // happens while containers start.
      if (left === 0) throw new LogError(words.noServer);
      await new Promise((done) => setTimeout(done, TRY_AGAIN_MS));
    }
  }
  if (response.ok || allowed.includes(response.status)) return response;
  // Status 422 means that the log is invalid, and the response body says why.
  if (response.status === 422) throw new LogError(await response.text());
  throw new LogError(words.notServed(path, response.status));
}

/** @param {string} path */
export async function getJson(path) {
  return (await get(path)).json();
}

/** Fetch an optional file, or return null if it is missing. @param {string} path @returns {Promise<Response | null>} */
export async function getIfThere(path) {
  const response = await fetch(path);
  return response.ok ? response : null;
}

/** Return the server directory of a run or a story. @param {"run" | "story"} kind @param {string} name */
export const folderOf = (kind, name) => `${kind === "run" ? "runs" : "stories"}/${encodeURIComponent(name)}`;

/**
 * Fetch the files of a run from a server directory: the merged log or else the per-node logs, and
 * the accompanying files.
 * @param {string} address of the folder @param {string[]} files the names of the files in that directory
 * @returns {Promise<Map<string, string>>}
 */
export async function fetchFiles(address, files) {
  const wanted = [...logsAmong(files), ...files.filter(isCompanion)];
  const texts = await Promise.all(wanted.map(async (file) => (await get(`${address}/${file}`)).text()));
  return new Map(wanted.map((file, index) => [file, texts[index]]));
}

/** Read dropped or selected files into a map from name to text. @param {File[]} files */
export async function readFiles(files) {
  refuseTooLarge(files.reduce((sum, file) => sum + file.size, 0));
  const texts = await Promise.all(files.map((file) => file.text()));
  return new Map(files.map((file, index) => [file.name, texts[index]]));
}

/** Return the files with a display name for the whole set. @param {File[]} files */
export const named = (files) => ({ files, name: files.length === 1 ? files[0].name : words.droppedLogs(files.length) });

/**
 * Return the dropped files. For a dropped folder, return the files directly inside it.
 * @param {DataTransfer} transfer
 * @returns {Promise<{files: File[], name: string}>}
 */
export async function droppedFiles(transfer) {
  const entries = [...transfer.items].map((item) => item.webkitGetAsEntry?.() ?? null);
  const folder = entries.find((entry) => entry?.isDirectory);
  return folder ? { files: await filesIn(/** @type {FileSystemDirectoryEntry} */ (folder)), name: folder.name } : named([...transfer.files]);
}

/** @param {FileSystemDirectoryEntry} folder @returns {Promise<File[]>} */
async function filesIn(folder) {
  const reader = folder.createReader();
  /** @type {FileSystemEntry[]} */
  const entries = [];
  for (;;) {
    /** @type {FileSystemEntry[]} */
    const batch = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (batch.length === 0) break;
    entries.push(...batch);
  }
  const files = entries.filter((entry) => entry.isFile);
  return Promise.all(
    files.map((entry) => new Promise((resolve, reject) => /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject))),
  );
}
