// Replies to clients and phase timeouts: the key moments that the reducer does not record. They
// are read from the index columns, because the events may not be loaded. A growing run is scanned once.

/** @import {Core} from "../../log/core.js" */
/** @import {Timeline} from "../../log/timeline.js" */

import { SHAPES } from "../../log/columns.js";
import { remembering } from "../../log/lists.js";

/**
 * @typedef {object} ReplyOrTimeout
 * @property {number} at
 * @property {"answered" | "stuck"} kind
 * @property {boolean} [isOwnValue] for a reply: whether the client's own value was chosen
 */

const REQUEST = SHAPES.indexOf("wish");
const REPLY = SHAPES.indexOf("answer");
const TIMEOUT = SHAPES.indexOf("stuck");

const indexOf = remembering((/** @type {Core} */ _core) => ({
  count: 0,
  /** The client requests that have no reply yet. @type {Set<string>} */
  requests: new Set(),
  points: /** @type {ReplyOrTimeout[]} */ ([]),
}));

/**
 * Return the replies and timeouts in order, including those of other runs in the same log.
 * @param {Timeline} timeline @returns {ReplyOrTimeout[]}
 */
export function repliesAndTimeoutsOf({ core, length }) {
  const index = indexOf(core);
  const { shape, value, node, instance } = core.tables.lines.columns;
  for (; index.count < length; index.count += 1) {
    const at = index.count;
    if (shape[at] === TIMEOUT) index.points.push({ at, kind: "stuck" });
    if (shape[at] !== REQUEST && shape[at] !== REPLY) continue;
    const request = `${instance[at]} ${node[at]} ${value[at]}`;
    if (shape[at] === REQUEST) index.requests.add(request);
    // A reply with another value does not match, because another client of this node proposed that value.
    else index.points.push({ at, kind: "answered", isOwnValue: index.requests.delete(request) });
  }
  return index.points;
}
