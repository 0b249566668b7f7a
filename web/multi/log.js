// The real events of a Multi-Paxos run, indexed by slot. An event's *position* is its index in this
// log. The index is built in one pass and grows with a live run. Finding the events of a slot takes
// time in proportion to their number, plus the number of faults and ballots.

/** @import {Line} from "../log/types.d.ts" */
/** @import {Before} from "../state/live.js" */

import { NO_BALLOT, lineId, rowOf } from "../log/lines.js";
import { countWhile } from "../log/lists.js";
import { Names } from "../log/names.js";
import { Elections } from "./elections.js";
import { History } from "./operations/history.js";
import { Stores } from "./operations/stores.js";
import { Replicas } from "./replicas.js";
import { Route } from "./route.js";
import { Times } from "./times.js";

/** The events that concern the cluster as a whole, and mean the same under both protocols. */
export const CLUSTER_EVENTS = new Set([
  "run_started",
  "node_started",
  "node_ready",
  "node_stopped",
  "tail_cut",
  "failpoint_hit",
  "power_lost",
  "node_exited",
  "disk_changed",
  "gate_changed",
  "fault_applied",
  "fault_undone",
  "run_finished",
  "log_closed",
]);
const PHASE_ONE = /^multi_(?:prepare|promise)_/;
const OF_ONE_SLOT = /^(?:multi_(?:accept|accepted|nack)_|slot_)/;
/** Events of a long log that are at most this far apart are read together. */
const READ_GAP_BYTES = 1 << 16;

export class MultiLog {
  /** @param {Blob | null} [file] a long log, from which events are read on demand; null to keep all in memory */
  constructor(file = null) {
    this.file = file;
    this.length = 0;
    /** The position of each event ID. */
    this.names = new Names();
    /** The clients' operations. */
    this.history = new History((id) => this.names.get(id));
    /** Each node's key-value store over time. */
    this.stores = new Stores();
    /** The slots that have events or are on a disk, in ascending order. @type {number[]} */
    this.slots = [];
    /** The slots that a disk held before this log had an event of them. @type {Set<number>} */
    this.earlierSlots = new Set();
    /** What the nodes held when a live run started. @type {Before["nodes"]} */
    this.earlierNodes = {};
    /** The positions of each slot's own events, in no particular order. @type {Map<number, number[]>} */
    this.bySlot = new Map();
    /** The position of each slot's first event, in log order. @type {{at: number, slot: number}[]} */
    this.openings = [];
    /**
     * The Prepare and Promise events of each ballot, and the lowest slot that they cover.
     * @type {Map<string, {slot: number, positions: number[]}>}
     */
    this.ballots = new Map();
    /** The events that concern every slot: faults, restarts, snapshots and new promises on disk. @type {number[]} */
    this.shared = [];
    /** What the nodes hold at each position, for the grid. */
    this.replicas = new Replicas();
    /** The slot that playback shows at each position. */
    this.route = new Route();
    /** Why each election starts. */
    this.elections = new Elections();
    /** When each event happened, for the phases of faults. */
    this.times = new Times(this);
    /** The events that drop, hold or release a message, by the position of its send. @type {Map<number, number[]>} */
    this.fates = new Map();
    /** The events that are always in memory, by position. @type {Map<number, Line>} */
    this.kept = new Map();
    /** The byte offset in `file` of each event, and of the end of the last. */
    this.offsets = [0];
    /**
     * The range and number of the events of each incarnation, by node and incarnation.
     * @type {Map<string, {node: string, first: number, last: number, count: number}>}
     */
    this.parts = new Map();
    /** The IDs of the events that occur more than once. @type {string[]} */
    this.repeated = [];
    /** Each node's highest promise on disk. @type {Map<string, string>} */
    this.promised = new Map();
    /** The last message that each node received. @type {Map<string, {at: number, cause: string}>} */
    this.received = new Map();
  }

  /** Set the state from before a live run. Call this before the first `add`. @param {Before} before @param {number} memberCount */
  startFrom(before, memberCount) {
    this.earlierNodes = before.nodes;
    this.route.firstSlot = this.replicas.epochs.slotAfter(before.slot ?? 0);
    this.replicas.startFrom(before, memberCount);
    this.stores.startFrom(before);
    for (const { checkpoint_slot: checkpoint = 0, proposals = [] } of Object.values(before.nodes))
      this.#addDisk(checkpoint, proposals);
  }

  /** Return each node's acceptor state in a slot when a live run started. @param {number} slot */
  earlierStateOf(slot) {
    const states = Object.entries(this.earlierNodes).map(
      ([node, { promised, proposals, applied_slot: applied = 0 }]) => {
        const own = proposals?.find((proposal) => proposal.slot === slot);
        const accepted =
          own === undefined ? null : { ballot: own.ballot, value: this.replicas.nameOf(slot, own.value) };
        const isLearned = own !== undefined && slot <= applied && this.replicas.wasChosenBefore(slot, own.value);
        return /** @type {const} */ ([node, { promised, accepted, learned: isLearned ? accepted : null }]);
      },
    );
    return Object.fromEntries(states);
  }

  /** List the slots of a disk that have no event yet. @param {number} checkpoint @param {{slot: number}[]} proposals */
  #addDisk(checkpoint, proposals) {
    for (const slot of [checkpoint, ...proposals.map((proposal) => proposal.slot)]) {
      if (this.replicas.epochs.isStart(slot) || this.bySlot.has(slot)) continue;
      this.earlierSlots.add(slot);
      this.#addSlot(slot);
    }
    // Until the first request, show the highest slot with a proposal instead of an empty one.
    const last = proposals.at(-1)?.slot;
    if (last !== undefined && last === this.slots.at(-1)) this.route.firstSlot = last;
  }

  /** Add the next event. @param {Line} line @param {number} [end] the offset in `file` at which it ends */
  add(line, end = 0) {
    const at = this.length;
    this.length += 1;
    this.#name(line, at);
    this.times.add(line);
    this.history.add(line, at);
    this.stores.add(line, at);
    this.elections.add(line, at);
    const isShared = this.#isShared(line);
    if (isShared) this.shared.push(at);
    if (this.file !== null) this.offsets.push(end);
    if (this.file === null || isShared || PHASE_ONE.test(line.event)) this.kept.set(at, line);
    this.#index(line, at);
    const isDecisive = this.replicas.add(line, at);
    const isUpkeep = this.replicas.hasUpkeep && this.replicas.isUpkeep(line.slot);
    this.route.add(line, at, isDecisive, isUpkeep, this.replicas.isCheck(line.slot));
  }

  /** @param {Line} line @param {number} at */
  #name(line, at) {
    const { node, incarnation, seq } = line;
    const start = `${node}/${incarnation}`;
    const part = this.parts.get(start) ?? { node, first: seq, last: seq - 1, count: 0 };
    if (seq <= part.last && this.names.get(lineId(line)) >= 0) this.repeated.push(lineId(line));
    else
      this.parts.set(start, {
        node,
        first: Math.min(part.first, seq),
        last: Math.max(part.last, seq),
        count: part.count + 1,
      });
    this.names.set(start, seq, at);
  }

  /** @param {Line} line */
  #isShared({ event, node, promised }) {
    if (event === "multi_recovered") this.promised.set(node, promised);
    if (event !== "multi_persisted" && event !== "checkpoint_persisted") {
      return CLUSTER_EVENTS.has(event) || event === "multi_recovered" || event === "snapshot_installed";
    }
    const before = this.promised.get(node) ?? NO_BALLOT;
    this.promised.set(node, promised);
    return before !== promised;
  }

  /** @param {Line} line @param {number} at */
  #index(line, at) {
    const { event, node, slot } = line;
    if (event.endsWith("_received")) this.received.set(node, { at, cause: line.cause });
    if (OF_ONE_SLOT.test(event) || (event === "multi_persisted" && line.accepted !== null)) this.#own(slot, at);
    else if (event === "checkpoint_persisted") for (const pair of line.accepted) this.#own(pair.slot, at);
    else if (event === "multi_recovered") this.#addDisk(slot, line.accepted);
    else if (PHASE_ONE.test(event) || event === "leader_elected") {
      const ballot = this.ballots.get(line.ballot) ?? { slot, positions: /** @type {number[]} */ ([]) };
      ballot.slot = Math.min(ballot.slot, slot);
      ballot.positions.push(at);
      this.ballots.set(line.ballot, ballot);
    } else if (typeof line.message === "string") {
      const sent = this.names.get(line.message);
      this.fates.set(sent, [...(this.fates.get(sent) ?? []), at]);
    }
    if (event !== "slot_learned" || line.learned_from === undefined) return;
    // The message that informed this node belongs to the slot too, even if it is a later slot's Accept.
    const sent = this.names.get(line.learned_from);
    const received = this.received.get(node);
    if (sent >= 0) this.#own(slot, sent);
    if (received !== undefined && received.cause === line.learned_from) this.#own(slot, received.at);
  }

  /** @param {number} slot @param {number} at */
  #own(slot, at) {
    const positions = this.bySlot.get(slot) ?? this.#addSlot(slot);
    if (positions.length === 0) this.openings.push({ at, slot });
    positions.push(at);
  }

  /** Add a slot, and return the list for the positions of its events. @param {number} slot */
  #addSlot(slot) {
    /** @type {number[]} */
    const positions = [];
    this.bySlot.set(slot, positions);
    this.slots.splice(this.rankOf(slot), 0, slot);
    return positions;
  }

  /** Return whether a slot can be selected: it is in `slots`, or a Prepare starts at it. @param {number} slot */
  hasSlot(slot) {
    return this.bySlot.has(slot) || this.route.prepared.has(slot);
  }

  /** Count the slots below a slot, which is its index in `slots`. @param {number} slot */
  rankOf(slot) {
    return countWhile(this.slots.length, (index) => this.slots[index] < slot);
  }

  /** Return the slot that was opened last at a position, or else the first slot. @param {number} at */
  slotAt(at) {
    return this.openings[Math.max(this.#openedBy(at) - 1, 0)]?.slot ?? 1;
  }

  /** @param {number} at */
  #openedBy(at) {
    return countWhile(this.openings.length, (index) => this.openings[index].at <= at);
  }

  /**
   * Return the positions at which a slot and its neighbours in time were opened, and that of its last event.
   * @param {number} slot
   */
  spanOf(slot) {
    const own = this.bySlot.get(slot) ?? [];
    const opened = own[0] ?? Infinity;
    const count = this.#openedBy(opened);
    const previous = this.openings[count - 2]?.at ?? -1;
    return {
      previous,
      opened,
      next: this.openings[count]?.at ?? Infinity,
      last: own.reduce((one, other) => Math.max(one, other), -1),
    };
  }

  /** Return the positions of all events that may concern a slot, in log order. @param {number} slot */
  positionsOf(slot) {
    const steps = this.route.stepsOf(slot);
    const phaseOne = [...this.ballots.values()]
      .filter((ballot) => ballot.slot <= slot)
      .flatMap(({ positions }) => positions);
    const messages = [...(this.bySlot.get(slot) ?? []), ...phaseOne];
    return inOrder([
      ...this.shared,
      ...steps,
      ...this.phaseChangesOf(slot),
      ...this.route.notesOf(slot),
      ...messages,
      ...messages.flatMap((at) => this.fates.get(at) ?? []),
    ]);
  }

  /** Return the positions at which a fault enters a phase while playback shows a slot. @param {number} slot */
  phaseChangesOf(slot) {
    const changes = this.times.phases().faults.flatMap(({ start, from, until }) => [start, from, until]);
    return changes.filter((at) => at < this.length && this.route.slotAt(at) === slot);
  }

  /** Return an event that is in memory. Without `file`, all are. @param {number} at */
  event(at) {
    return /** @type {Line} */ (this.kept.get(at));
  }

  /** Return the events at these positions. @param {number[]} positions in log order @returns {Promise<Line[]>} */
  async read(positions) {
    const { file, offsets } = this;
    /** @type {number[][]} */
    const groups = [];
    for (const at of positions.filter((one) => !this.kept.has(one))) {
      const group = groups.at(-1);
      if (group !== undefined && offsets[at] - offsets[group[group.length - 1] + 1] <= READ_GAP_BYTES) group.push(at);
      else groups.push([at]);
    }
    /** @type {Map<number, Line>} */
    const found = new Map();
    const decoder = new TextDecoder();
    for (const group of groups) {
      const start = offsets[group[0]];
      const bytes = new Uint8Array(
        await /** @type {Blob} */ (file).slice(start, offsets[group[group.length - 1] + 1]).arrayBuffer(),
      );
      for (const at of group)
        found.set(at, JSON.parse(decoder.decode(bytes.subarray(offsets[at] - start, offsets[at + 1] - start))));
    }
    return positions.map((at) => found.get(at) ?? this.event(at));
  }

  /** Return the position of an event, given as an ID or in full, or -1. @param {any} event untrusted */
  positionOf(event) {
    return this.names.get(typeof event === "string" ? event : lineId(event ?? {}));
  }

  /** Return the whole log as JSON lines. */
  blob() {
    return this.file ?? new Blob([...this.kept.values()].map(rowOf));
  }
}

/** Sort positions and remove duplicates. @param {number[]} positions */
export const inOrder = (positions) => [...new Set(positions)].sort((one, other) => one - other);
