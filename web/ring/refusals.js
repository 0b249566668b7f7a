// The key moments at which a node refuses something: an Accept, or to start from its disk. A growing
// run is scanned once, mostly in the index columns, because its events may not be loaded.

/** @import {Core} from "../log/core.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { remembering } from "../log/lists.js";

/** @typedef {{at: number, kind: "rejected" | "refused"}} Refusal */

const EXIT_STATE_REFUSED = 3;

const indexOf = remembering((/** @type {Core} */ _core) => ({
  count: 0,
  refusals: /** @type {Refusal[]} */ ([]),
  /** The broadcast of the Accept that each node is answering, or -1 for a Prepare. @type {Map<string, number>} */
  answering: new Map(),
  /** The broadcasts that some node has rejected. Only the first rejection is a key moment. */
  rejected: new Set([-1]),
}));

/** Return the refusals, in order. @param {Timeline} timeline @returns {Refusal[]} */
export function refusalsOf(timeline) {
  const { core } = timeline;
  const index = indexOf(core);
  const { cause, head } = core.tables.lines.columns;
  for (; index.count < timeline.length; index.count += 1) {
    const at = index.count;
    const event = core.eventAt(at);
    if (event === "prepare_received" || event === "accept_received")
      index.answering.set(timeline.nodeOf(at), event === "accept_received" ? (head[cause[at]] ?? -1) : -1);
    else if (event === "nack_sent") {
      const broadcast = index.answering.get(timeline.nodeOf(at)) ?? -1;
      if (!index.rejected.has(broadcast)) index.refusals.push({ at, kind: "rejected" });
      index.rejected.add(broadcast);
    } else if (event === "node_exited" && core.lineAt(at)?.exit_code === EXIT_STATE_REFUSED)
      index.refusals.push({ at, kind: "refused" });
  }
  return index.refusals;
}
