// Walls on the ring: where neighbours are on different sides, one across it;
// where nothing but single cables is cut, a bar across each.

/** @import {State} from "../log/types.d.ts" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Geometry} from "./geometry.js" */

import { sidesOf } from "../log/timeline.js";
import { nothing, svg } from "../vendor/lit-html/lit-html.js";

/** Where the wall of nodes that are no neighbours begins: the middle stays open, for they still talk across it. */
const STUB = 0.55;

/** @param {Timeline} timeline @param {State} state @param {Geometry} geo */
export function walls(timeline, state, geo) {
  const ringed = timeline.lanes.filter((node) => state.members.includes(node));
  const sides = sidesOf(ringed, state.cuts);
  const sideOf = (/** @type {string} */ node) => sides.findIndex((side) => side.includes(node));
  const gaps = ringed.flatMap((node, index) => {
    const next = ringed[(index + 1) % ringed.length];
    return sideOf(node) === sideOf(next) ? [] : [gap(geo, node, next)];
  });
  if (gaps.length === 2) return wall(gaps[0], gaps[1], geo);
  const begin = gaps.length > sides.length ? STUB : geo.middle / geo.outer;
  if (gaps.length > 2) return gaps.map(([x, y]) => wall([geo.cx + (x - geo.cx) * begin, geo.cy + (y - geo.cy) * begin], [x, y], geo));
  return state.cuts.map((cut) => bar(cut, state.cuts, geo));
}

/** Between two neighbours, on the rim. @param {Geometry} geo @param {string} one @param {string} other @returns {[number, number]} */
function gap({ cx, cy, outer, spots }, one, other) {
  const [a, b] = [spots.get(one), spots.get(other)];
  if (a === undefined || b === undefined) return [cx, cy];
  const angle = Math.atan2((a.y + b.y) / 2 - cy, (a.x + b.x) / 2 - cx);
  return [cx + outer * Math.cos(angle), cy + outer * Math.sin(angle)];
}

/** With room around it to be clicked. @param {[number, number]} from @param {[number, number]} to @param {Geometry} geo */
function wall([x, y], [u, v], { r }) {
  return svg`<rect fill="transparent" y=${-r / 4} width=${Math.hypot(u - x, v - y)} height=${r / 2} transform="translate(${x} ${y}) rotate(${(Math.atan2(v - y, u - x) * 180) / Math.PI})" />
    <path class="wall" stroke-width=${r * 0.2} stroke-dasharray="${r * 0.06} ${r * 0.09}" d="M${x} ${y}L${u} ${v}" />`;
}

/** @param {string} cut @param {string[]} cuts @param {Geometry} geo */
function bar(cut, cuts, { spots, r }) {
  const [source, to] = cut.split(">");
  const both = cuts.includes(`${to}>${source}`);
  const [a, b] = [spots.get(source), spots.get(to)];
  if (a === undefined || b === undefined || (both && source > to)) return nothing;
  const part = both ? 0.5 : 0.66;
  const [x, y] = [a.x + (b.x - a.x) * part, a.y + (b.y - a.y) * part];
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const [nx, ny] = [(-(b.y - a.y) / length) * r * 0.3, ((b.x - a.x) / length) * r * 0.3];
  return svg`
    <path class="cut" d="M${a.x} ${a.y}L${b.x} ${b.y}" />
    <path class="wall" stroke-width=${r * 0.1} d="M${x - nx} ${y - ny}L${x + nx} ${y + ny}" />`;
}
