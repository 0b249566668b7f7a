// A least-recently-used cache of chunks of log events, which are loaded asynchronously. A chunk is
// never evicted while a caller is waiting for it.

import { logWords } from "./words.js";

/** The delay before a chunk that failed to load is requested again. */
const AGAIN_MS = 2_000;

/** @template T the type of a loaded chunk */
export class Chunks {
  /**
   * @param {number} most the cache size; it is exceeded if callers wait for more chunks than this
   * @param {(number: number) => Promise<T>} fetch loads one chunk
   * @param {(trouble: string | null) => void} changed called with null when a chunk has loaded, or with an error message
   */
  constructor(most, fetch, changed) {
    this.most = most;
    this.fetch = fetch;
    this.changed = changed;
    /** The loaded chunks, most recently used last. @type {Map<number, T>} */
    this.here = new Map();
    this.last = -1;
    /** The pending loads. A failed load stays here for AGAIN_MS. @type {Map<number, Promise<void>>} */
    this.coming = new Map();
    /**
     * For each chunk, the number of callers that are waiting for it or about to read it.
     * @type {Map<number, number>}
     */
    this.held = new Map();
  }

  /**
   * Return a chunk. If it is not loaded, start loading it and return undefined.
   * @param {number} number @returns {T | undefined}
   */
  get(number) {
    const chunk = this.here.get(number);
    if (chunk === undefined) {
      // Ignore a failure here, because `changed` reports it.
      this.#ask(number).catch(() => {});
      return undefined;
    }
    if (number !== this.last) {
      this.here.delete(number);
      this.here.set(number, chunk);
      this.last = number;
    }
    return chunk;
  }

  /**
   * Wait until all these chunks are loaded. They stay in the cache until the caller yields to the
   * event loop. Rejects as soon as one chunk fails to load.
   * @param {Iterable<number>} numbers without duplicates
   */
  async want(numbers) {
    const wanted = [...numbers];
    for (const number of wanted) this.held.set(number, (this.held.get(number) ?? 0) + 1);
    try {
      await Promise.all(wanted.map((number) => (this.here.has(number) ? undefined : this.#ask(number))));
    } finally {
      setTimeout(() => this.#release(wanted));
    }
  }

  /** @param {number} number @returns {Promise<void>} */
  #ask(number) {
    let coming = this.coming.get(number);
    if (coming === undefined) this.coming.set(number, (coming = this.#fetched(number)));
    return coming;
  }

  /** @param {number} number */
  async #fetched(number) {
    let chunk;
    try {
      chunk = await this.fetch(number);
    } catch (error) {
      const trouble = logWords.notHere(error instanceof Error ? error.message : String(error));
      // Every redraw requests the chunk again, so retrying without a delay would loop forever.
      setTimeout(() => {
        this.coming.delete(number);
        this.changed(trouble);
      }, AGAIN_MS);
      this.changed(trouble);
      throw error;
    }
    this.coming.delete(number);
    this.here.set(number, chunk);
    this.last = number;
    this.#trim();
    this.changed(null);
  }

  /** @param {number[]} numbers */
  #release(numbers) {
    for (const number of numbers) {
      const left = (this.held.get(number) ?? 1) - 1;
      if (left === 0) this.held.delete(number);
      else this.held.set(number, left);
    }
    this.#trim();
  }

  /** Evict the least recently used chunks. */
  #trim() {
    for (const number of this.here.keys()) {
      if (this.here.size <= this.most) return;
      if (number !== this.last && !this.held.has(number)) this.here.delete(number);
    }
  }
}
