// Which instances belong to a run, and their names. Nodes keep their disks between runs, so a log may
// also mention the instances of earlier runs, for example when a node restarts.
//
// Only the events decide. A run has the instances that `run_started` or `log_closed` lists, and those
// in which a client proposes. If `run_started` is missing or lists none, it has all instances.

/** @import {Line} from "./types.d.ts" */

const LISTING_EVENTS = new Set(["run_started", "log_closed"]);
/** `earlier_state` announces a proposal in an instance from before the run. */
const PROPOSAL_EVENTS = new Set(["propose_invoked", "propose_received", "earlier_state"]);

export class RunInstances {
  /** The first `run_started` event. @type {Line | null} */
  started = null;
  /** An instance that a live run adds has no name until the log is closed. @type {Map<number, string>} */
  names = new Map();
  /** @type {Set<number>} */
  #own = new Set();
  #hasAll = true;

  /** @param {number} instance 0 for an event without one */
  has(instance) {
    return instance === 0 || this.#hasAll || this.#own.has(instance);
  }

  /**
   * Take the next event, and return the instances that it adds to the run.
   * @param {string} event its type @param {number} instance
   * @param {() => Line | undefined} read returns the event; called only for events that are always in memory
   * @returns {number[]}
   */
  add(event, instance, read) {
    if (PROPOSAL_EVENTS.has(event)) return this.#include([instance]);
    const line = LISTING_EVENTS.has(event) ? read() : undefined;
    if (line === undefined) return [];
    const listed = Object.entries(line.instances ?? {}).filter(([, number]) => Number.isInteger(number));
    for (const [name, number] of listed) this.names.set(number, name);
    if (event === "run_started" && this.started === null) {
      this.started = line;
      this.#hasAll = listed.length === 0;
    }
    return this.#include(listed.map(([, number]) => number));
  }

  /** @param {number[]} instances */
  #include(instances) {
    const added = instances.filter((instance) => !this.has(instance));
    for (const instance of instances) this.#own.add(instance);
    return added;
  }
}
