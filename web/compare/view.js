// The shared layout of two runs, in which matching events have the same position. Pure geometry.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Geometry, Layout} from "../spacetime/layout.js" */
/** @import {Diff} from "./align.js" */

import { firstAt, geometry, layout } from "../spacetime/layout.js";

/** @typedef {{x: Float64Array, a: Layout, b: Layout, width: number}} Shared `x` per row, in slots */

/** @param {Diff} diff @param {Timeline} a @param {Timeline} b @returns {Shared} */
export function shared(diff, a, b) {
  const [own, other] = [layout(a, 0, "order"), layout(b, 0, "order")];
  const x = new Float64Array(diff.same.length);
  let [place, seenA, seenB] = [0, 0, 0];
  for (let row = 0; row < x.length; row += 1) {
    // A row is as wide as the wider of its two events.
    const [i, j] = [diff.a[row], diff.b[row]];
    const [stepA, stepB] = [i < 0 ? 0 : own.place[i] - seenA, j < 0 ? 0 : other.place[j] - seenB];
    place += Math.max(stepA, stepB, 0);
    if (i >= 0) seenA = own.place[i];
    if (j >= 0) seenB = other.place[j];
    x[row] = place;
  }
  const width = place + 1;
  return { x, a: placed(own, a, diff.rowOfA, x, width), b: placed(other, b, diff.rowOfB, x, width), width };
}

/** @param {Layout} own @param {Timeline} timeline @param {Int32Array} rowOf @param {Float64Array} x @param {number} width @returns {Layout} */
function placed(own, timeline, rowOf, x, width) {
  const place = Float64Array.from(own.x, (_, at) => x[rowOf[at]]);
  // The messages of one broadcast start at the same position.
  return { ...own, place, x: Float64Array.from(own.x, (_, at) => place[timeline.head[at]]), width };
}

/** Events this far past the last visible one may still belong to a visible broadcast. */
const REACH = 256;

/** @param {Timeline} timeline @param {Layout} where @param {{left: number, scale: number}} view @param {number} width @returns {Geometry} */
export function geometryOf(timeline, where, view, width) {
  const geo = geometry(timeline, { instance: 0, axis: "order", ...view }, width);
  const slot = (/** @type {number} */ px) => view.left + (px - geo.gutter - 14) / view.scale;
  const first = firstAt(where.place, slot(geo.gutter - 40));
  const end = Math.min(firstAt(where.place, slot(width + 40)) + REACH, timeline.length);
  return { ...geo, layout: where, span: [first, end] };
}
