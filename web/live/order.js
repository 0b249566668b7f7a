// Causal ordering of live events. Each node's events arrive separately, so a receive may arrive
// before its send. Events are sorted as in the merged log, and each waits a limited time for its
// causes, so that the UI does not show an effect before its cause.

/** @import {Line} from "../log/types.d.ts" */

import { ORCHESTRATOR } from "../log/lines.js";
import { CALL_ENDS, Needs, isOpen, keyOf, merge } from "../log/order.js";

/** After this time a missing cause counts as lost, because its node may have been killed. */
const CAUSE_TIMEOUT_MS = 800;
/** If a node's events are lost, many others wait. A backlog above this size is scanned only periodically. */
const MANY = 2000;
const LOOK_EVERY_MS = 100;

export class CausalOrder {
  constructor() {
    /** The waiting events, each with its arrival time. @type {Map<Line, number>} */
    this.waiting = new Map();
    /** The key of each node's last released event. @type {Map<string, number>} */
    this.last = new Map();
    this.needs = new Needs();
    this.lookedAt = -Infinity;
  }

  /**
   * @param {Line[]} lines the new events @param {number} now in milliseconds; Infinity releases all events
   * @returns {Line[]} the events that can be shown now, with each node's order preserved
   */
  pass(lines, now) {
    const isLate = (/** @type {number | undefined} */ since) => now === Infinity || now - (since ?? now) > CAUSE_TIMEOUT_MS;
    // The first has waited longest.
    const [oldest] = this.waiting.values();
    if (lines.length === 0 && !isLate(oldest)) return [];
    this.needs.learn(lines);
    for (const line of lines) this.waiting.set(line, now);
    if (this.waiting.size - lines.length > MANY && now - this.lookedAt < LOOK_EVERY_MS) return [];
    this.lookedAt = now;
    /** The nodes that have an earlier event still waiting. @type {Set<string>} */
    const held = new Set();
    /** @type {Line[]} */
    const out = [];
    for (const line of merge([...this.waiting.keys()], this.needs)) {
      if (!held.has(line.node) && (isLate(this.waiting.get(line)) || this.#isReady(line, held))) {
        this.last.set(line.node, keyOf(line));
        this.waiting.delete(line);
        out.push(line);
      } else held.add(line.node);
    }
    return out;
  }

  /** Return whether all causes of an event have been released. @param {Line} line @param {Set<string>} held */
  #isReady(line, held) {
    const { needs } = this;
    if (needs.tellsRead) {
      // An event that the orchestrator read later must follow the orchestrator's waiting event.
      if (held.has(ORCHESTRATOR)) return false;
      // A client's reply may arrive before the node's event that logs it.
      if (CALL_ENDS.has(line.event) && line.outcome === "ok" && needs.answerOf(line.operation) === undefined) return false;
    }
    return needs.of(line).every(([node, key]) => node === line.node || (!held.has(node) && (isOpen(key) || (this.last.get(node) ?? 0) >= key)));
  }
}
