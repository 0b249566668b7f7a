// Loads the events of a long log on demand, in chunks, from a server or a file. The most recently
// used chunks are cached.

/** @import {Line} from "./types.d.ts" */

import { Chunks } from "./chunks.js";

/** The events per chunk, and the number of cached chunks. */
const CHUNK = 512;
const KEPT = 96;

/**
 * A function that reads a byte range of the log as text.
 * @typedef {(from: number, to: number) => Promise<string>} Reader
 */

export class LineStore {
  /**
   * @param {Uint32Array | Int32Array} sizes the size of each event in bytes
   * @param {number} count
   * @param {Reader} read
   * @param {(trouble: string | null) => void} changed called with null when events have loaded, or with an error message
   */
  constructor(sizes, count, read, changed) {
    this.count = count;
    this.read = read;
    /** The byte offset of each chunk in the file. */
    this.begins = new Float64Array(Math.ceil(count / CHUNK) + 1);
    let place = 0;
    for (let at = 0; at < count; at += 1) {
      if (at % CHUNK === 0) this.begins[at / CHUNK] = place;
      place += sizes[at];
    }
    this.begins[this.begins.length - 1] = place;
    /** The loaded chunks. Each line is parsed when it is first accessed. @type {Chunks<(string | Line)[]>} */
    this.chunks = new Chunks(KEPT, (number) => this.#fetched(number), changed);
  }

  /**
   * Return an event. If it is not loaded, start loading it and return undefined.
   * @param {number} at @returns {Line | undefined}
   */
  line(at) {
    const chunk = this.chunks.get(Math.floor(at / CHUNK));
    if (chunk === undefined) return undefined;
    const row = chunk[at % CHUNK];
    if (typeof row !== "string") return row;
    return (chunk[at % CHUNK] = /** @type {Line} */ (JSON.parse(row)));
  }

  /**
   * Wait until these events are loaded. They stay available until the caller yields to the event
   * loop. Rejects if an event fails to load.
   * @param {Iterable<number>} places
   */
  want(places) {
    return this.chunks.want(new Set([...places].map((at) => Math.floor(at / CHUNK))));
  }

  /**
   * Return the JSON text of the events from `from` up to but not including `to`.
   * @param {number} from @param {number} to
   */
  async text(from, to) {
    const [first, last] = [Math.floor(from / CHUNK), Math.ceil(to / CHUNK)];
    const rows = rowsOf(await this.read(this.begins[first], this.begins[last]));
    return rows.slice(from - first * CHUNK, to - first * CHUNK).map((row) => `${row}\n`).join("");
  }

  /** @param {number} number @returns {Promise<string[]>} */
  async #fetched(number) {
    return rowsOf(await this.read(this.begins[number], this.begins[number + 1]));
  }
}

/** Split a text into non-blank lines. The index counts a blank line as part of the next event. @param {string} text */
function rowsOf(text) {
  return text.split("\n").filter((row) => row.trim() !== "");
}
