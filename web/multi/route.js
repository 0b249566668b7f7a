// The route that playback takes through the slots of a run. It goes to a slot when an election or a Prepare
// starts there, when the leader proposes in it, when it is chosen, and when the leader learns that. It passes
// over the slots of renewals and pulses, unless a scenario's step has announced one, and over the reads of
// `add` and `remove`. In a live run, it does not return to a slot for a candidate's retries.

/** @import {Line} from "../log/types.d.ts" */

import { countWhile } from "../log/lists.js";
import { ELECTION_EVENT } from "./elections.js";

/** @typedef {{at: number, slot: number}} Stop from this position on, playback shows this slot */

/** How the names of the lab's clients begin, unless they belong to a workload. */
const SINGLE_CALL_CLIENT = "lab-";

export class Route {
  constructor() {
    /** In log order. Neighbours have different slots. @type {Stop[]} */
    this.stops = [];
    /** The slots at which a Prepare starts, or new voters take over. @type {Set<number>} */
    this.prepared = new Set();
    /** The positions of the scenario's steps. @type {number[]} */
    this.steps = [];
    /**
     * The positions of the key moments that belong to no single slot: snapshots, new epochs, elections, resignations,
     * timeouts of leases, and the replies that say more than "ok".
     * @type {number[]}
     */
    this.notes = [];
    /** The slot that is shown until there is a stop. */
    this.firstSlot = 1;
    /** The highest epoch so far, and the nodes that lead. */
    this.epoch = 0;
    this.leaders = new Set();
    /** The first slot of that epoch, if the first node in it is a spare and so starts no election. */
    this.leaderlessSlot = 0;
    /** The pending calls of a step or of the user, each with whether it is a read. @type {Map<number, boolean>} */
    this.calls = new Map();
    /** The position of the last step with a caption, unless an event has led to a slot since. */
    this.openStep = -1;
    /** The last Prepare of each node, which is logged once for each receiver. @type {Map<string, string>} */
    this.prepares = new Map();
    this.isLive = false;
    /**
     * The first slot of each node's last election, unless the node has won or received a client's request since.
     * @type {Map<string, {slot: number, isRetry: boolean}>}
     */
    this.candidates = new Map();
  }

  /**
   * Add the next event.
   * @param {Line} line @param {number} at @param {boolean} isDecisive whether the event makes a batch chosen, or known for the first time
   * @param {boolean} isUpkeep whether its slot has only renewals and pulses
   * @param {boolean} isCheck whether its slot has only the reads of `add` or `remove`
   */
  add(line, at, isDecisive, isUpkeep, isCheck) {
    const { event, slot } = line;
    const showsVoters = this.#showsNewVoters(line);
    this.#trackCandidates(line);
    if (this.#isNote(line) || showsVoters || this.#isNotableReply(line)) this.notes.push(at);
    if (event === "step_started") {
      this.steps.push(at);
      if (line.say) this.openStep = at;
    } else if (showsVoters) {
      this.prepared.add(slot + 1);
      this.stops.push({ at, slot: slot + 1 });
    } else if (isDecisive || this.#leadsToSlot(line)) {
      const isOfPhaseTwo = isDecisive || event === "slot_opened";
      if (isOfPhaseTwo && (isCheck || (isUpkeep && this.openStep < 0))) return;
      // A step's caption announces what follows, so it is shown in the slot that comes next.
      if (this.stops.at(-1)?.slot !== slot) this.stops.push({ at: this.openStep >= 0 ? this.openStep : at, slot });
      this.openStep = -1;
    }
  }

  /**
   * Return whether playback goes on to the first slot of new voters, although no election has led there.
   * That happens after a leader has removed itself, when the second node enters the epoch.
   * @param {Line} line
   */
  #showsNewVoters({ event, node, slot, epoch, voters }) {
    if (event !== "epoch_started") return false;
    if (epoch <= this.epoch) return slot + 1 === this.leaderlessSlot && this.slotAt(Infinity) <= slot;
    this.leaderlessSlot = voters?.includes(node) === false ? slot + 1 : 0;
    return false;
  }

  /** @param {Line} line */
  #isNote({ event, node, epoch, reason }) {
    if (event === ELECTION_EVENT) return true;
    if (event === "leader_elected") this.leaders.add(node);
    // A candidate that gives up logs the same event as a leader. The end of an epoch has its own note.
    const hasEpochEnded = reason === "the epoch ended";
    if (event === "leader_resigned") return this.leaders.delete(node) && !hasEpochEnded;
    if (event === "node_started" || event === "epoch_started") this.leaders.delete(node);
    if (event !== "epoch_started" || epoch <= this.epoch)
      return event === "snapshot_installed" || event === "leases_timed_out";
    this.epoch = epoch;
    return true;
  }

  /**
   * Return whether a client gets the result of a read, or anything other than a plain success. The many calls of a
   * workload do not count.
   * @param {Line} line
   */
  #isNotableReply({ event, client, operation, op, outcome, status, results }) {
    if (event === "command_invoked" && client.startsWith(SINGLE_CALL_CLIENT)) this.calls.set(operation, op === "get");
    if (event === "commands_answered")
      return results.some((/** @type {Line} */ one) => one.repeated && one.session.startsWith(SINGLE_CALL_CLIENT));
    if (event !== "command_completed") return false;
    const isRead = this.calls.get(operation);
    if (!this.calls.delete(operation)) return false;
    // A step that cuts a call short has its own caption.
    return outcome === "ok" ? isRead || status !== "ok" : this.openStep < 0;
  }

  /** @param {Line} line */
  #trackCandidates({ event, node, slot, scenario }) {
    if (event === "run_started") this.isLive = scenario === "live";
    if (event === "commands_received" || event === "leader_elected") this.candidates.delete(node);
    if (event === ELECTION_EVENT)
      this.candidates.set(node, { slot, isRetry: this.candidates.get(node)?.slot === slot });
  }

  /** @param {Line} line */
  #leadsToSlot({ event, node, slot, ballot }) {
    // A node that is cut off retries in its old slot, while the others go on.
    const isIgnored = this.isLive && this.candidates.get(node)?.isRetry === true;
    if (event === ELECTION_EVENT) {
      this.prepared.add(slot);
      return !isIgnored;
    }
    if (event !== "multi_prepare_sent") return event === "slot_opened" || event === "leader_elected";
    const isNew = this.prepares.get(node) !== `${ballot} ${slot}`;
    this.prepares.set(node, `${ballot} ${slot}`);
    this.prepared.add(slot);
    return isNew && !isIgnored;
  }

  /**
   * Return the index of the stop that a position belongs to. The first stop includes all earlier positions.
   * @param {number} at
   */
  #indexAt(at) {
    return Math.max(countWhile(this.stops.length, (index) => this.stops[index].at <= at) - 1, 0);
  }

  /** Return the slot that playback shows at a position. @param {number} at */
  slotAt(at) {
    return this.stops[this.#indexAt(at)]?.slot ?? this.firstSlot;
  }

  /** Return whether two positions belong to the same stop. @param {number} one @param {number} other */
  isInStop(one, other) {
    return this.#indexAt(one) === this.#indexAt(other);
  }

  /** Count the stops after a position. @param {number} at */
  countAfter(at) {
    return Math.max(this.stops.length - 1 - this.#indexAt(at), 0);
  }

  /** Return the first stop after a position that leaves a slot, or null. @param {number} at @param {number} slot */
  after(at, slot) {
    const index = this.#indexAt(at);
    return this.stops.slice(index, index + 3).find((stop) => stop.at > at && stop.slot !== slot) ?? null;
  }

  /**
   * Return the last position before `at` at which playback shows another slot, or null.
   * @param {number} at @param {number} slot @returns {Stop | null}
   */
  before(at, slot) {
    const index = this.#indexAt(at - 1);
    const stop = this.stops[index];
    if (stop === undefined || stop.at >= at) return null;
    if (stop.slot !== slot) return { slot: stop.slot, at: at - 1 };
    return index === 0 ? null : { slot: this.stops[index - 1].slot, at: stop.at - 1 };
  }

  /** Return the positions of the notes that are shown in a slot. @param {number} slot */
  notesOf(slot) {
    return this.notes.filter((at) => this.slotAt(at) === slot);
  }

  /** Return the positions of the scenario's steps that are shown in a slot. @param {number} slot */
  stepsOf(slot) {
    return this.steps.filter((at) => this.slotAt(at) === slot);
  }
}
