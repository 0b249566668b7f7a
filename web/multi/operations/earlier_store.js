// The store from before a live run, which the server reads from the nodes: `before.store` in live.json and run.json.

import { Model } from "./model.js";
import { changeOf } from "./writes.js";

/**
 * @typedef {object} EarlierStore
 * @property {number} slot the last slot that it includes
 * @property {number} key_count more than `entries` has, if the store is large
 * @property {Record<string, any>[]} entries in the order of their last writes
 * @property {Record<string, number>} sessions
 * @property {Record<string, {ttl_s: number, stamp: number}>} leases
 * @property {Record<string, string>} disks
 * @property {number} revision @property {number} stamp @property {number} epoch
 */

/** A store does not record which slot wrote a key. */
export const UNKNOWN_SLOT = 0;

/** Return a model on which the run's commands can continue. @param {EarlierStore} store @param {Model["limits"]} limits */
export function modelOf(store, limits) {
  const model = new Model(store.entries.length < store.key_count, limits);
  for (const entry of store.entries) {
    const { key, name, value, comparable, lease, bytes } = changeOf(entry);
    // A partial model does not follow leases, so it would keep such a key after its expiry.
    if (model.isPartial && lease !== "") continue;
    const { created, modified, version } = entry;
    model.entries.set(key, { name, value, comparable, slot: UNKNOWN_SLOT, lease, bytes, created, modified, version });
    model.byteCount += bytes;
    model.lastKey = key;
  }
  if (!model.isPartial)
    for (const [id, { ttl_s: ttlS, stamp }] of Object.entries(store.leases)) model.leases.set(id, { ttlS, stamp });
  model.sessions = new Map(Object.entries(store.sessions));
  model.clientCount = Object.keys(store.sessions).filter((session) => !session.includes("/")).length;
  model.disks = new Map(Object.entries(store.disks));
  model.revision = store.revision;
  model.stamp = store.stamp;
  model.epoch = store.epoch;
  return model;
}
