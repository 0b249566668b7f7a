// Where runs come from: the server that serves this page, or files that were
// dropped on it.

import { COMPANIONS, LogError, logsAmong } from "./files.js";
import { refuseTooLarge } from "./forms.js";
import { words } from "../words.js";

/** How often a request is tried, and how long to wait before the next. */
const TRIES = 4;
const TRY_AGAIN_MS = 250;

/**
 * Ask the server; whatever is wrong becomes a sentence.
 * @param {string} path @param {RequestInit} [request] @param {number[]} [allowed] answers beside success
 * @returns {Promise<Response>}
 */
export async function get(path, request, allowed = []) {
  let response;
  for (let left = TRIES - 1; response === undefined; left -= 1) {
    try {
      response = await fetch(path, request);
    } catch {
      // A browser drops what is under way when the machine's networks change,
      // as they do while containers start: ask again.
      if (left === 0) throw new LogError(words.noServer);
      await new Promise((done) => setTimeout(done, TRY_AGAIN_MS));
    }
  }
  if (response.ok || allowed.includes(response.status)) return response;
  // The log itself is at fault: the server says how.
  if (response.status === 422) throw new LogError(await response.text());
  throw new LogError(words.notServed(path, response.status));
}

/** @param {string} path */
export async function getJson(path) {
  return (await get(path)).json();
}

/** What may be missing. @param {string} path @returns {Promise<Response | null>} */
export async function getIfThere(path) {
  const response = await fetch(path);
  return response.ok ? response : null;
}

/** Where the server has the files of a run or a story. @param {"run" | "story"} kind @param {string} name */
export const folderOf = (kind, name) => `${kind === "run" ? "runs" : "stories"}/${encodeURIComponent(name)}`;

/**
 * The files of a run in a folder of the server: the merged log where there is
 * one, else each node's own, and what stands beside it.
 * @param {string} address of the folder @param {string[]} files in it
 * @returns {Promise<Map<string, string>>}
 */
export async function fetchFiles(address, files) {
  const wanted = [...logsAmong(files), ...files.filter((file) => COMPANIONS.includes(file))];
  const texts = await Promise.all(wanted.map(async (file) => (await get(`${address}/${file}`)).text()));
  return new Map(wanted.map((file, index) => [file, texts[index]]));
}

/** The texts of dropped or picked files, by name. @param {File[]} files */
export async function readFiles(files) {
  refuseTooLarge(files.reduce((sum, file) => sum + file.size, 0));
  const texts = await Promise.all(files.map((file) => file.text()));
  return new Map(files.map((file, index) => [file.name, texts[index]]));
}

/** Files, and what they are called together. @param {File[]} files */
export const named = (files) => ({ files, name: files.length === 1 ? files[0].name : words.droppedLogs(files.length) });

/**
 * What was dropped, folders opened one level deep.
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
