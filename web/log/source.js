// Loads the files of a run, from the web UI's server or from files that the user dropped.

import { isCompanion, logsAmong } from "./files.js";
import { refuseTooLarge } from "./formats.js";
import { decodeText } from "./text.js";
import { getBody } from "./loader.js";
import { words } from "../words.js";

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
  const texts = await Promise.all(wanted.map((file) => getBody(`${address}/${file}`, (response) => response.text())));
  return new Map(wanted.map((file, index) => [file, texts[index]]));
}

/** Read dropped or selected files into a map from name to text. @param {File[]} files */
export async function readFiles(files) {
  refuseTooLarge(files.reduce((sum, file) => sum + file.size, 0));
  const texts = await Promise.all(files.map(async (file) => decodeText(new Uint8Array(await file.arrayBuffer()))));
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
