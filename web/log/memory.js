// The events of a run that is held in memory. To limit the memory of a long live run, only the
// newest events are kept as objects. Older ones are compressed (see compressed_store.js) and restored on
// demand. Events that affect every instance are always kept, because every state is computed from
// them.

/** @import {Line} from "./types.d.ts" */

import { Chunks } from "./chunks.js";
import { rowOf } from "./lines.js";
import { compressedStore } from "./compressed_store.js";

/** The events per chunk, the number of newest chunks to keep, and the number of restored chunks to cache. */
const CHUNK = 1_024;
const NEWEST = 32;
const LOOKED_AT = 24;

export class MemoryLines {
  /** @param {import("./compressed_store.js").CompressedStore} [old] the compressed store for old events */
  constructor(old = compressedStore()) {
    this.length = 0;
    this.old = old;
    /** The chunks of events. A chunk that has moved to the compressed store is null. @type {(Line[] | null)[]} */
    this.chunks = [];
    /** The number of the first chunk that is not in the compressed store. */
    this.first = 0;
    /** The events that are kept even after their chunk is compressed. @type {Map<number, Line>} */
    this.staying = new Map();
    /**
     * Called with null when events have been restored, or with an error message.
     * @type {(trouble: string | null) => void}
     */
    this.changed = () => {};
    /** The cache of restored chunks. @type {Chunks<Line[]>} */
    this.back = new Chunks(LOOKED_AT, (number) => this.#fetched(number), (trouble) => this.changed(trouble));
  }

  /** @param {Line} line @param {boolean} [stays] whether the event must always be available without waiting */
  push(line, stays = false) {
    if (this.length % CHUNK === 0) this.#begin();
    /** @type {Line[]} */ (this.chunks[this.chunks.length - 1]).push(line);
    if (stays) this.staying.set(this.length, line);
    this.length += 1;
  }

  /** Start a new chunk. If there are too many, move the oldest to the compressed store. */
  #begin() {
    this.chunks.push([]);
    if (this.chunks.length - this.first <= NEWEST) return;
    this.old.put(this.first, /** @type {Line[]} */ (this.chunks[this.first]).map(rowOf).join(""));
    this.chunks[this.first] = null;
    this.first += 1;
  }

  /** Return an event, or undefined while it is being restored. @param {number} at @returns {Line | undefined} */
  get(at) {
    const number = Math.floor(at / CHUNK);
    const chunk = this.chunks[number];
    if (chunk) return chunk[at % CHUNK];
    return this.staying.get(at) ?? (number < this.first ? this.back.get(number)?.[at % CHUNK] : undefined);
  }

  /**
   * Wait until these events are available. They stay available until the caller yields to the event
   * loop. Rejects if an event cannot be restored.
   * @param {Iterable<number>} places
   */
  async want(places) {
    const numbers = [...new Set([...places].map((at) => Math.floor(at / CHUNK)))];
    let first = -1;
    // Repeat, because events that arrive during the wait may cause another wanted chunk to be
    // compressed.
    while (first !== this.first) {
      first = this.first;
      await this.back.want(numbers.filter((number) => number < first));
    }
  }

  /** @param {number} number @returns {Promise<Line[]>} */
  async #fetched(number) {
    const text = await this.old.get(number);
    return text.trimEnd().split("\n").map((row) => JSON.parse(row));
  }

  /**
   * Return the JSON text of the events from `from` up to but not including `to`.
   * @param {number} from @param {number} to @returns {Promise<string>}
   */
  async text(from, to) {
    const last = Math.min(to, this.length);
    const begin = Math.floor(from / CHUNK);
    const parts = await Promise.all(
      this.chunks.slice(begin, Math.ceil(last / CHUNK)).map(async (chunk, index) => (chunk === null ? this.old.get(begin + index) : chunk.map(rowOf).join(""))),
    );
    const rows = parts.join("").split("\n");
    const skipped = begin * CHUNK;
    return rows.slice(from - skipped, last - skipped).map((row) => `${row}\n`).join("");
  }
}
