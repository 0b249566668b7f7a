// Which slots each node had applied at each moment, and the store that results from them.
//
// A *version* of the store is an applied batch with a link to the version before it. Nodes that apply the
// same batches share their versions. The contents are computed only for the version that is shown.

/** @import {Line} from "../../log/types.d.ts" */
/** @import {Write} from "./writes.js" */

import { Epochs } from "../../log/epochs.js";
import { parsed } from "../../log/files.js";
import { isOfKind, valueKey } from "../../log/lines.js";
import { countWhile } from "../../log/lists.js";
import { modelOf } from "./earlier_store.js";
import { LIMITS, Model } from "./model.js";
import { hashOf } from "./text.js";
import { writesOf } from "./writes.js";

/**
 * @typedef {object} Version
 * @property {number} slot the last applied slot
 * @property {Version | null} parent null if the log does not show how the store got here
 * @property {number} batch the hash of the slot's value
 * @property {Write[]} writes
 * @property {number} [failedCount] how many of the writes failed their comparison, once that has been computed
 * @property {Version | null} other another version at this slot, which only a broken variant or an incomplete log produces
 */

const SAVED_SLOTS_BACK = 256;
/** The broken variants whose stores do not follow from their slots once a lease has timed out. */
const WRONG_EXPIRIES = new Set(["expire-ignores-renewal", "expire-without-log"]);
/** @type {Write[]} */
const NO_WRITES = [];
/** @param {number} slot @returns {Version} */
const rootAt = (slot) => ({ slot, parent: null, batch: 0, writes: NO_WRITES, other: null });

export class Stores {
  constructor() {
    /** @type {Map<number, Version>} */
    this.bySlot = new Map([[0, rootAt(0)]]);
    /**
     * The writes of the batches that are proposed and not yet applied, by slot and hash.
     * @type {Map<string, Write[]>}
     */
    this.proposed = new Map();
    /**
     * The versions that each node went through, and the position at which it reached each.
     * @type {Map<string, {positions: number[], versions: Version[]}>}
     */
    this.nodes = new Map();
    /** The contents that were computed last. @type {{version: Version, model: Model} | null} */
    this.computed = null;
    /**
     * Somewhat older contents, so that a step back does not run the whole log again.
     * @type {{version: Version, model: Model} | null}
     */
    this.saved = null;
    this.limits = LIMITS;
    this.epochs = new Epochs();
    this.expiresWrongly = false;
    /** The position from which the stores cannot be computed. */
    this.lostAt = Infinity;
    /** The newest store when a live run started. @type {import("./earlier_store.js").EarlierStore | null} */
    this.earlier = null;
    /** The last slot on a node's disk at each of its starts. @type {{node: string, at: number, slot: number}[]} */
    this.recoveries = [];
  }

  /** Set the stores from before a live run. @param {import("../../state/live.js").Before} before */
  startFrom({ store, nodes }) {
    this.earlier = store !== undefined && store.slot > 0 ? store : null;
    for (const [node, { applied_slot: slot, proposals = [] }] of Object.entries(nodes))
      if (slot !== undefined) this.#recover(node, -1, slot, proposals);
  }

  /** @param {string} node @param {number} at @param {number} slot the last applied one @param {{slot: number}[]} proposals */
  #recover(node, at, slot, proposals) {
    this.#reach(node, at, this.#versionAt(slot, node));
    this.recoveries.push({ node, at, slot: proposals.at(-1)?.slot ?? slot });
  }

  /** Return whether a node has yet to apply slots that it found on its disk. @param {string} node @param {number} position */
  isBehindDisk(node, position) {
    const recovery = this.recoveries.findLast((one) => one.node === node && one.at <= position);
    return this.#slotAt(node, position) < (recovery?.slot ?? 0);
  }

  /**
   * Return the store from before a live run while a node has not applied all of its slots, or else null.
   * @param {string} node @param {number} position
   */
  earlierAheadOf(node, position) {
    const { earlier } = this;
    if (earlier === null || this.#slotAt(node, position) >= earlier.slot) return null;
    return { slot: earlier.slot, model: modelOf(earlier, this.limits), keyCount: earlier.key_count };
  }

  /** @param {string} node @param {number} position */
  #slotAt(node, position) {
    return this.#reached(node, position)?.version.slot ?? 0;
  }

  /**
   * Replace a model that lacks earlier slots by the store from before the run, if both end with the same slot.
   * @param {Model} model @param {number} slot
   */
  #completed(model, slot) {
    return model.isPartial && slot === this.earlier?.slot ? modelOf(this.earlier, this.limits) : model;
  }

  /** Take the next event. @param {Line} line @param {number} at its position */
  add(line, at) {
    const { event, node, slot } = line;
    this.epochs.add(line);
    if (event === "slot_opened" || line.from_disk)
      this.proposed.set(`${slot} ${hashOf(valueKey(line.value))}`, writesOf(line.commands));
    else if (event === "slot_applied") this.#reach(node, at, this.#applied(line));
    else if (event === "multi_recovered") this.#recover(node, at, slot, line.accepted);
    else if (event === "snapshot_installed")
      this.#reach(node, at, this.#versionAt(slot, String(line.learned_from).split("/")[0]));
    else if (event === "leases_timed_out" && this.expiresWrongly) this.lostAt = Math.min(this.lostAt, at);
    else if (event === "node_started" || event === "run_started") {
      this.limits = { ...this.limits, ...line.limits };
      this.expiresWrongly ||= WRONG_EXPIRIES.has(line.variant);
    } else if (event === "epoch_started" && !this.bySlot.has(slot)) {
      // A new epoch skips slots, and keeps the store.
      this.bySlot.set(slot, { ...rootAt(slot), parent: this.#latest(node) ?? null });
    }
  }

  /**
   * Return which of some nodes was the first to apply the highest slot at a position. That is usually the leader.
   * @param {number} position @param {string[]} [nodes] @returns {string | undefined}
   */
  furthestAt(position, nodes = [...this.nodes.keys()]) {
    const all = nodes.flatMap((node) => this.#reached(node, position) ?? []);
    return all.sort((one, other) => other.version.slot - one.version.slot || one.at - other.at)[0]?.node;
  }

  /**
   * Return a node's store at a position, or null if the log shows none yet. The model is valid until the next call.
   * @param {string} node @param {number} position
   */
  at(node, position) {
    const version = this.#reached(node, position)?.version;
    if (version === undefined) return null;
    return { slot: version.slot, model: position < this.lostAt ? this.#contents(version) : new Model(false).lose() };
  }

  /**
   * Count the writes of a batch that changed nothing because a comparison failed. Return null if none is known.
   * @param {string} node @param {number} position of the event in which the node applied the batch
   */
  failuresAt(node, position) {
    const version = this.#reached(node, position)?.version;
    if (position >= this.lostAt || !version?.writes.some(({ comparison, txn }) => comparison ?? txn)) return null;
    if (version.failedCount === undefined) this.#contents(version);
    const { failedCount: count, writes } = version;
    return count ? { count, isAll: count === writes.length } : null;
  }

  /**
   * Return the version that a node had at a position, and where it reached that version.
   * @param {string} node @param {number} position
   */
  #reached(node, position) {
    const { positions = [], versions = [] } = this.nodes.get(node) ?? {};
    const index = countWhile(positions.length, (one) => positions[one] <= position) - 1;
    return index < 0 ? null : { node, version: versions[index], at: positions[index] };
  }

  /** @param {Version} version */
  #contents(version) {
    const path = [];
    let base = version;
    const { computed, saved } = this;
    for (; base !== computed?.version && base !== saved?.version && base.parent !== null; base = base.parent)
      path.push(base);
    let model =
      base === computed?.version
        ? computed.model
        : base === saved?.version
          ? saved.model.copy()
          : this.#completed(new Model(base.slot > 0, this.limits), base.slot);
    for (let index = path.length - 1; index >= 0; index -= 1) {
      const { failedCount } = model;
      // A full epoch ends without a command.
      model.epoch = Math.max(model.epoch, this.epochs.of(path[index].slot));
      for (const write of path[index].writes) model.run(write, path[index].slot);
      path[index].failedCount = model.failedCount - failedCount;
      model = this.#completed(model, path[index].slot);
      if (index === SAVED_SLOTS_BACK) this.saved = { version: path[index], model: model.copy() };
    }
    this.computed = { version, model };
    return model;
  }

  /** @param {string} node */
  #latest(node) {
    return this.nodes.get(node)?.versions.at(-1);
  }

  /** @param {string} node @param {number} at @param {Version} version */
  #reach(node, at, version) {
    const own = this.nodes.get(node) ?? { positions: [], versions: [] };
    this.nodes.set(node, own);
    own.positions.push(at);
    own.versions.push(version);
  }

  /**
   * Return the version at a slot. If there are several, prefer the one that a node went through.
   * @param {number} slot @param {string} node
   */
  #versionAt(slot, node) {
    const first = this.bySlot.get(slot) ?? rootAt(slot);
    this.bySlot.set(slot, first);
    let own = first.other === null && !this.epochs.isStart(slot) ? null : this.#latest(node);
    while (own && own.slot > slot) own = own.parent;
    return own?.slot === slot ? own : first;
  }

  /** Return the version that results from a `slot_applied` event. @param {Line} line @returns {Version} */
  #applied({ node, slot, value }) {
    const parent = this.#versionAt(slot - 1, node);
    const batch = hashOf(valueKey(value));
    const first = this.bySlot.get(slot) ?? null;
    let writes = this.proposed.get(`${slot} ${batch}`);
    this.proposed.delete(`${slot} ${batch}`);
    for (let known = first; known !== null; known = known.other) {
      if (known.batch !== batch) continue;
      if (known.parent === parent) return known;
      writes = known.writes;
    }
    const commands = writes === undefined && typeof value === "string" ? parsed(value) : null;
    if (isOfKind("commands", commands)) writes = writesOf(commands);
    // Without the batch's commands, nothing is known about the store any more.
    const version =
      writes === undefined
        ? rootAt(slot)
        : { slot, parent, batch, writes: writes.length === 0 ? NO_WRITES : writes, other: null };
    if (first === null) this.bySlot.set(slot, version);
    else [version.other, first.other] = [first.other, version];
    return version;
  }
}
