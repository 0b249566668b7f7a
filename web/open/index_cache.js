// Keeps the indexes of long runs in the browser's Cache Storage, so that a run opens quickly again.
//
// Each index is stored with a stamp: a hash of everything that it was computed from. An index with
// another stamp is never used. The cache is optional: if the browser refuses it, the run is indexed
// at each opening.

import { get, getJson } from "../log/loader.js";

const CACHE = "paxos-lab-indexes";
const STAMP = "X-Stamp";
/** The index of a million events has about 60 MB. */
export const LIMIT_BYTES = 250_000_000;

/**
 * @typedef {object} CacheEntry the place of one log's index in the cache
 * @property {() => Promise<ArrayBuffer | null>} read returns null if the index is missing or outdated
 * @property {(index: ArrayBuffer) => Promise<void>} write
 */

/** @type {CacheEntry} */
const NO_ENTRY = { read: async () => null, write: async () => {} };

/**
 * Return the cache entry of a log on the server. Call this before downloading the log: if the log
 * changes in between, its index then gets a stamp that no longer matches.
 * @param {string} path @param {object} inputs the indexer's inputs besides the log
 * @returns {Promise<CacheEntry>}
 */
export async function cacheEntryOf(path, inputs) {
  try {
    const cache = await caches.open(CACHE);
    const [{ url, headers }, code] = await Promise.all([
      get(path, { method: "HEAD", cache: "no-store" }),
      getJson("code.json"),
    ]);
    // On a published site, the URL also changes with the log.
    const stamp = await hashOf([headers.get("ETag"), headers.get("Last-Modified"), code, inputs]);
    return {
      async read() {
        const response = await cache.match(url);
        return response?.headers.get(STAMP) === stamp ? response.arrayBuffer() : null;
      },
      write: (index) => store(cache, url, stamp, index).catch(console.warn),
    };
  } catch {
    // There is no cache without HTTPS, or if the user blocks site data. If a request failed, the
    // download of the log reports that.
    return NO_ENTRY;
  }
}

/** @param {unknown} data */
async function hashOf(data) {
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(JSON.stringify(data)));
  return new Uint8Array(hash).join();
}

/**
 * Store an index, after deleting the oldest ones to make room for it.
 * @param {Cache} cache @param {string} url @param {string} stamp @param {ArrayBuffer} index
 */
async function store(cache, url, stamp, index) {
  await cache.delete(url);
  if (index.byteLength > LIMIT_BYTES) return;
  // Without the lock, two tabs could both count on the same free space.
  await navigator.locks.request(CACHE, async () => {
    let total = index.byteLength;
    for (const key of (await cache.keys()).toReversed()) {
      total += Number((await cache.match(key))?.headers.get("Content-Length") ?? 0);
      if (total > LIMIT_BYTES) await cache.delete(key);
    }
    const headers = { [STAMP]: stamp, "Content-Length": String(index.byteLength) };
    await cache.put(url, new Response(index, { headers }));
  });
}
