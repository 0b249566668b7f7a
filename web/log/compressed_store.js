// A compressed in-memory store for the text of old log events. A worker compresses each text, and
// the original is kept until the worker has finished. If the worker dies, the main thread takes
// over, so no text is lost.

import { LogError } from "./files.js";
import { packed, unpacked } from "./packing.js";
import { workerAt } from "./trusted.js";
import { logWords } from "./words.js";

/**
 * A store of texts by number. Each number is written once.
 * @typedef {object} CompressedStore
 * @property {(number: number, text: string) => void} put
 * @property {(number: number) => Promise<string>} get rejects if the text was never stored or cannot be decompressed
 * @property {() => number} waitingCount the number of texts that are not compressed yet
 */

/**
 * The worker's pending jobs.
 * @type {Map<number, {text: string, done: (bytes: ArrayBuffer) => void, failed: (reason: unknown) => void}>}
 */
const jobs = new Map();
let jobCount = 0;
/** @type {Worker | null} */
let worker = null;
let dead = typeof Worker === "undefined";

/** Create a store for one run. The worker starts when the first text is stored. @returns {CompressedStore} */
export function compressedStore() {
  /** Each entry is a string until it has been compressed. @type {Map<number, string | ArrayBuffer>} */
  const kept = new Map();
  return {
    put(number, text) {
      kept.set(number, text);
      // If compression fails, the text is kept uncompressed.
      packedAside(text).then((bytes) => kept.set(number, bytes), console.warn);
    },
    async get(number) {
      const found = kept.get(number);
      if (found === undefined) throw new Error(`no text ${number} was put in this store`);
      if (typeof found === "string") return found;
      return unpacked(found).catch((error) => {
        throw new LogError(logWords.notUnpacked, { cause: error });
      });
    },
    waitingCount: () => [...kept.values()].filter((found) => typeof found === "string").length,
  };
}

/** @param {string} text @returns {Promise<ArrayBuffer>} */
function packedAside(text) {
  const packer = begun();
  if (packer === null) return packed(text);
  return new Promise((done, failed) => {
    jobCount += 1;
    jobs.set(jobCount, { text, done, failed });
    packer.postMessage({ job: jobCount, text });
  });
}

/** Return the worker, starting it if necessary, or null if no worker can run. */
function begun() {
  if (worker !== null || dead) return worker;
  worker = workerAt(new URL("../log/compression_worker.js", import.meta.url));
  worker.onmessage = ({ data: { job, bytes } }) => {
    const asked = jobs.get(job);
    jobs.delete(job);
    if (bytes === undefined) asked?.failed(new Error("the browser could not pack the text of old lines"));
    else asked?.done(bytes);
  };
  worker.onerror = worker.onmessageerror = () => void takeOver();
  return worker;
}

/** Finish the pending jobs on the main thread, because the worker failed to start or has died. */
async function takeOver() {
  dead = true;
  worker?.terminate();
  worker = null;
  for (const [job, { text, done, failed }] of jobs) {
    jobs.delete(job);
    await packed(text).then(done, failed);
  }
}
