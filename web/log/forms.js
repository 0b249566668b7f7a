// Logs in the forms in which people hand them on: gzip, UTF-16, and with what
// `docker compose logs` puts before each line. All become the plain lines, each
// where it stood. The twin of paxos/checker/sources.py, which says more.

import { LogError } from "./files.js";
import { bytesOf } from "./packing.js";
import { logWords } from "./words.js";
import { words } from "../words.js";

/** What a browser offers of a folder where a log is to be picked. */
export const PICKED = ".jsonl,.json,.gz,.log,.txt";
/** More than this is no run of this lab, and would only stall the page. */
const FILE_LIMIT_BYTES = 300_000_000;
/** Up to so many bytes every line is looked at; of a larger file the first one says what it is. */
const LOOKED_AT_BYTES = 5_000_000;
/** By so many bytes a file is known. */
const BEGIN_BYTES = 4_096;

const GZIP = "\x1f\x8b";
/** What each member of a gzip file begins with, and then flags below the reserved ones. */
const MEMBER = [0x1f, 0x8b, 8];
const RESERVED_FLAGS = 0x20;
const MARK = "\xef\xbb\xbf";
/** What a file of 16-bit characters begins with. @type {[string, string][]} */
const WIDE = [["\xff\xfe", "utf-16le"], ["\xfe\xff", "utf-16be"], ["{\0", "utf-16le"], ["\0{", "utf-16be"]];
/** @type {[string, string][]} */
const PACKED = [["PK\x03\x04", "zip"], ["7z\xbc\xaf\x27\x1c", "7z"], ["\xfd7zXZ\0", "xz"], ["BZh", "bzip2"], ["\x28\xb5\x2f\xfd", "zstd"]];
const TAR_MARK_AT = 257;

const COLOUR = /\x1b\[[0-9;]*m/g;
/** Who wrote a line, and when. */
const PREFIX = /^\s*(?:[\w.-]+ *\| ?)?(?:\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:?\d\d) )?\s*$/;
/** A container's complaints, and what compose itself says, are no lines of the log. */
const SAID_BESIDE = /^(?:[\w.-]+ *\| ?|[\w.-]+ exited with code |Attaching to )/;

/** @param {number} size in bytes */
export function refuseTooLarge(size) {
  if (size > FILE_LIMIT_BYTES) throw new LogError(words.tooLarge(size));
}

const isLog = (/** @type {string} */ name) => /\.jsonl(\.gz)?$/.test(name);
const isTable = (/** @type {string} */ name) => name.endsWith(".json");

/**
 * The logs among dropped files, plain and called `….jsonl`, and the tables beside them.
 * @param {File[]} files @returns {Promise<File[]>}
 */
export async function plainFiles(files) {
  const names = new Set(files.map(({ name }) => name));
  const tables = files.filter(({ name }) => isTable(name));
  // Of a file that lies there packed, too, the plain one is read.
  const logs = files.filter(({ name }) => isLog(name) && !(name.endsWith(".gz") && names.has(name.slice(0, -3))));
  // What somebody has saved of containers, one or each, may be called anything.
  const wanted = logs.length > 0 ? logs : files.filter(({ name }) => !isTable(name));
  if (wanted.length + tables.length === 0) throw new LogError(words.noLog(files[0]?.name ?? ""));
  return Promise.all([...wanted.map(plainFile), ...tables]);
}

/** @param {File} file @returns {Promise<File>} */
async function plainFile(file) {
  /** @type {Blob} */
  let found = file;
  if (file.size === 0) return file;
  let begin = await beginOf(found);
  if (begin.startsWith(GZIP)) {
    found = await unpacked(file);
    begin = await beginOf(found);
  }
  const wide = WIDE.find(([mark]) => begin.startsWith(mark));
  if (wide !== undefined) found = new Blob([new TextDecoder(wide[1]).decode(await found.arrayBuffer())]);
  if (begin.startsWith(MARK)) {
    found = found.slice(MARK.length);
    begin = begin.slice(MARK.length);
  }
  const isPlain = begin.startsWith('{"');
  if (!isPlain || found.size <= LOOKED_AT_BYTES) {
    const packed = PACKED.find(([mark]) => begin.startsWith(mark))?.[1] ?? (begin.startsWith("ustar", TAR_MARK_AT) ? "tar" : undefined);
    if (packed !== undefined) throw new LogError(logWords.packed(file.name, packed));
    refuseTooLarge(found.size);
    const text = await found.text();
    const rows = text.split("\n").map((row) => (row.startsWith('{"') ? row : unwrapped(row)));
    const other = otherForm(rows.find((row) => row !== "") ?? "");
    if (other !== null) throw new LogError(logWords.otherForm(file.name, other));
    const plain = rows.join("\n");
    if (plain !== text) found = new Blob([plain]);
  }
  if (found === file && file.name.endsWith(".jsonl")) return file;
  return new File([found], `${file.name.replace(/(\.jsonl)?(\.gz)?$/, "")}.jsonl`);
}

/** The first bytes, a character for each. @param {Blob} file */
async function beginOf(file) {
  return String.fromCharCode(...new Uint8Array(await file.slice(0, BEGIN_BYTES).arrayBuffer()));
}

/**
 * What a file of gzip holds. It may have several members, one after another, as
 * where packed files were joined; browsers unpack one at a time, and don't tell
 * where it ends.
 * @param {File} file @returns {Promise<Blob>}
 */
async function unpacked(file) {
  refuseTooLarge(file.size);
  const bytes = new Uint8Array(await file.arrayBuffer());
  /** @type {ArrayBuffer[]} */
  const parts = [];
  let size = 0;
  let from = 0;
  for (const to of endsOfMembers(bytes)) {
    const member = file.slice(from, to).stream().pipeThrough(new DecompressionStream("gzip"));
    try {
      const part = await bytesOf(member, (count) => refuseTooLarge(size + count));
      parts.push(part);
      size += part.byteLength;
      from = to;
    } catch (error) {
      // Else it is no whole member: these bytes only looked like the beginning of the next one.
      if (error instanceof LogError) throw error;
    }
  }
  if (from < bytes.length) throw new LogError(logWords.badlyPacked(file.name));
  return new Blob(parts);
}

/** Where members may end: before what looks like the beginning of one, and with the file. @param {Uint8Array} bytes */
function* endsOfMembers(bytes) {
  for (let at = bytes.indexOf(MEMBER[0], 1); at >= 0; at = bytes.indexOf(MEMBER[0], at + 1)) {
    if (MEMBER.every((byte, place) => bytes[at + place] === byte) && bytes[at + MEMBER.length] < RESERVED_FLAGS) yield at;
  }
  yield bytes.length;
}

/** A line without what others put before it; nothing if it is none of the log's. @param {string} row */
function unwrapped(row) {
  const at = row.indexOf("{");
  const before = (at < 0 ? row : row.slice(0, at)).replace(COLOUR, "");
  if (at >= 0 && PREFIX.test(before)) return row.slice(at);
  return before.trim() === "" || SAID_BESIDE.test(before) ? "" : row;
}

/** What a file is by its first line that is not blank; null where that may be a log's. @param {string} row */
function otherForm(row) {
  const text = row.trim();
  if (text === "{") return logWords.forms.rows;
  if (text === "" || text.startsWith("{")) return null;
  if (text.startsWith("[")) return logWords.forms.array;
  if (text.startsWith("<")) return logWords.forms.page;
  return /[\0-\x08\x0e-\x1f\ufffd]/.test(text) ? logWords.forms.bytes : logWords.forms.text;
}
