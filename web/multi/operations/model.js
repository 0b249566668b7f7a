// The key-value store's rules for writes: the JavaScript port of paxos/checker/_multi/model.py.
// The event log does not contain a node's store, so the web UI computes it from the applied commands.

import { compactText } from "./text.js";

/** @typedef {{op: string, session: string, number: number, key: string, value: string | null, compare: string | null, expected: string | number | null, bytes: number}} Write `value` is null for a delete */
/** @typedef {{value: string | null, slot: number, bytes: number, created: number, modified: number, version: number}} Entry `value` is null if the log does not determine it; `slot` wrote it */

const MAX_STORE_BYTES = 8 * 1024 * 1024;
const BYTES_PER_KEY = 100;
const MAX_CLIENT_SESSION_COUNT = 4096;
const ORIGINAL_DISK = "original";
const WRITES = new Set(["put", "delete", "cas", "admit"]);

const encoder = new TextEncoder();
/** @param {unknown} text */
const sizeOf = (text) => encoder.encode(JSON.stringify(text)).length;

/** Return the commands of a batch that can change the store. @param {Record<string, any>[]} commands @returns {Write[]} */
export function writesOf(commands) {
  return commands
    .filter(({ op }) => WRITES.has(op))
    .map(({ op, session, number, key, value, compare = null, expected = null }) => ({
      op, session, number, compare,
      key: compactText(key),
      value: value === undefined ? null : compactText(value),
      expected: typeof expected === "string" ? compactText(expected) : expected,
      bytes: value === undefined ? 0 : sizeOf(key) + sizeOf(value) + BYTES_PER_KEY,
    }));
}

export class Model {
  /** @param {boolean} isPartial whether the store had contents before the first command that this model runs */
  constructor(isPartial) {
    this.isPartial = isPartial;
    /** In the order of their last writes. @type {Map<string, Entry>} */
    this.entries = new Map();
    /** The key of the last write that took effect. @type {string | null} */
    this.lastKey = null;
    /** The number of each session's last write. @type {Map<string, number>} */
    this.sessions = new Map();
    /** The admitted disk of each node that has one. @type {Map<string, string | null>} */
    this.disks = new Map();
    this.epoch = 0;
    this.revision = 1;
    this.byteCount = 0;
    this.clientCount = 0;
  }

  /** @returns {Model} */
  copy() {
    return Object.assign(new Model(this.isPartial), this, { entries: new Map(this.entries), sessions: new Map(this.sessions), disks: new Map(this.disks) });
  }

  /** @param {Write} write @param {number} slot */
  run(write, slot) {
    if (write.op === "admit") return this.#admit(write);
    if (!this.#isNew(write)) return;
    const { key, value, bytes, compare, expected } = write;
    const old = this.entries.get(key);
    if (compare !== null && this.isPartial && (compare !== "value" || typeof old?.value !== "string")) {
      // The comparison depends on what the store held before the log starts.
      this.entries.set(key, { value: null, slot, bytes: 0, created: 0, modified: 0, version: 0 });
      return;
    }
    if (compare !== null && (old?.[/** @type {keyof Entry} */ (compare)] ?? (compare === "value" ? null : 0)) !== expected) return;
    const growth = bytes - (old?.bytes ?? 0);
    if ((value === null && old === undefined) || this.byteCount + growth > MAX_STORE_BYTES) return;
    this.byteCount += growth;
    this.revision += 1;
    this.lastKey = key;
    this.entries.delete(key);
    if (value !== null) this.entries.set(key, { value, slot, bytes, created: old?.created ?? this.revision, modified: this.revision, version: (old?.version ?? 0) + 1 });
  }

  /** Record a write in its session. Return false if it is a repeat, or if its session is refused. @param {Write} write */
  #isNew({ session, number }) {
    const last = this.sessions.get(session);
    if (last !== undefined && number <= last) return false;
    if (session.includes("/")) {
      const [node, disk] = session.split("/");
      if (disk !== (this.disks.get(node) ?? (this.isPartial ? disk : ORIGINAL_DISK))) return false;
    } else if (last === undefined) {
      if (this.clientCount === MAX_CLIENT_SESSION_COUNT) return false;
      this.clientCount += 1;
    }
    this.sessions.set(session, number);
    return true;
  }

  /** @param {Write} write */
  #admit({ key: node, value: disk, expected }) {
    if ((expected !== this.epoch && !this.isPartial) || disk === ORIGINAL_DISK || disk === this.disks.get(node)) return;
    this.disks.set(node, disk);
    this.epoch += 1;
  }
}
