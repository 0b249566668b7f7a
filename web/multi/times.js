// The writer, time and cause of every event of a Multi-Paxos log. The phases of a fault depend on the
// events of all slots, which may not be in memory.

/** @import {Line} from "../log/types.d.ts" */
/** @import {MultiLog} from "./log.js" */

import { Clocks } from "../log/clocks.js";
import { Table } from "../log/columns.js";
import { FaultPhases, isReal } from "../log/fault_phases.js";

/** A code has one byte. In a log with more names than that, the last ones share a code. */
const LAST_CODE = 255;

/** @param {string[]} names @param {string} name */
function codeOf(names, name) {
  const code = names.indexOf(name);
  return code >= 0 ? code : names.length > LAST_CODE ? LAST_CODE : names.push(name) - 1;
}

export class Times {
  #phases;

  /** @param {MultiLog} log */
  constructor(log) {
    this.log = log;
    this.lines = new Table({ ms: "f64", cause: "i32", node: "u8", event: "u8" });
    this.clocks = new Clocks(this.lines);
    this.originNs = 0;
    /** @type {string[]} */ this.nodes = [];
    /** @type {string[]} */ this.events = [];
    /** @type {Line | null} */ this.run = null;
    this.#phases = new FaultPhases(this.lines, this, (at) => log.event(at));
  }

  /** Add the next event. @param {Line} line */
  add(line) {
    const at = this.lines.add();
    const { ms, cause, node, event } = this.lines.columns;
    if (at === 0) this.originNs = line.at_ns;
    if (line.event === "run_started") this.run ??= line;
    ms[at] = (line.at_ns - this.originNs) / 1e6;
    cause[at] = line.cause === undefined ? -1 : this.log.names.get(line.cause);
    node[at] = codeOf(this.nodes, line.node);
    event[at] = codeOf(this.events, line.event);
    this.clocks.see(line, at, this.log.names);
  }

  /** Return the phases of the faults so far. A simulated run has none. */
  phases() {
    this.clocks.settle();
    if (isReal(this.run)) this.#phases.extend(this.lines.count, this.run?.members);
    return this.#phases;
  }
}
