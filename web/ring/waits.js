// Replies to clients and phase timeouts: the turning points that the reducer does not record. They
// are read from the index columns, because the events may not be loaded. A growing run is scanned once.

/** @import {Core} from "../log/core.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { SHAPES } from "../log/columns.js";

/** @typedef {{at: number, kind: "answered" | "stuck", yours: boolean}} Wait `yours`: the chosen value is the client's own */

const REQUEST = SHAPES.indexOf("wish");
const ANSWER = SHAPES.indexOf("answer");
const STUCK = SHAPES.indexOf("stuck");

/** `requests`: the client requests that have no reply yet. @type {WeakMap<Core, {count: number, requests: Set<string>, waits: Wait[]}>} */
const known = new WeakMap();

/** All such points in order, including those of other runs in the same log. @param {Timeline} timeline @returns {Wait[]} */
export function waitsOf({ core, length }) {
  const seen = known.get(core) ?? { count: 0, requests: new Set(), waits: [] };
  known.set(core, seen);
  const { shape, value, node, instance } = core.tables.lines.columns;
  for (; seen.count < length; seen.count += 1) {
    const at = seen.count;
    if (shape[at] === STUCK) seen.waits.push({ at, kind: "stuck", yours: false });
    if (shape[at] !== REQUEST && shape[at] !== ANSWER) continue;
    const request = `${instance[at]} ${node[at]} ${value[at]}`;
    if (shape[at] === REQUEST) seen.requests.add(request);
    // A reply with another value does not match, because another client of this node proposed that value.
    else seen.waits.push({ at, kind: "answered", yours: seen.requests.delete(request) });
  }
  return seen.waits;
}
