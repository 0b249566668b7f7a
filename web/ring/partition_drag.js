// Dragging a line across the ring creates a partition. This module tracks the drag and previews
// the two sides.

/** @import {App} from "../state/app.js" */
/** @import {Geometry} from "./geometry.js" */

import { svg } from "../vendor/lit-html/lit-html.js";

/** @typedef {import("../state/command.js").Line} Line */
/**
 * @typedef {object} SplitActs
 * @property {(line: Line | null) => void} line the line has moved; null when the drag ends
 * @property {(side: string[]) => void} done the line is complete; `side` lists the nodes on one side of it
 */

/** A shorter drag is ignored. */
const MIN_LINE_PX = 40;

/**
 * The nodes on one side of a line.
 * @param {Pick<Line, "from" | "to">} line @param {Geometry} geo @param {string[]} members
 */
function sideOf({ from, to }, { spots }, members) {
  const [dx, dy] = [to[0] - from[0], to[1] - from[1]];
  if (Math.hypot(dx, dy) < MIN_LINE_PX) return [];
  return members.filter((node) => {
    const { x, y } = spots.get(node) ?? { x: 0, y: 0 };
    return dx * (y - from[1]) - dy * (x - from[0]) > 0;
  });
}

/**
 * Start a drag on the ring.
 * @param {PointerEvent} event @param {Geometry} geo @param {string[]} members @param {SplitActs} act
 */
export function drawLine(event, geo, members, act) {
  const ring = /** @type {SVGSVGElement} */ (event.currentTarget);
  const from = placeOn(ring, event);
  const lineTo = (/** @type {PointerEvent} */ pointer) => {
    const to = placeOn(ring, pointer);
    return { from, to, side: sideOf({ from, to }, geo, members) };
  };
  ring.setPointerCapture(event.pointerId);
  ring.onpointermove = (moved) => act.line(lineTo(moved));
  ring.onpointerup = ring.onpointercancel = (last) => {
    ring.onpointermove = ring.onpointerup = ring.onpointercancel = null;
    act.line(null);
    const { side } = lineTo(last);
    if (last.type === "pointerup" && side.length > 0 && side.length < members.length) act.done(side);
  };
}

/** @param {SVGSVGElement} ring @param {PointerEvent} event @returns {[number, number]} */
function placeOn(ring, event) {
  const { left, top, width } = ring.getBoundingClientRect();
  const zoom = width / ring.clientWidth;
  return [(event.clientX - left) / zoom, (event.clientY - top) / zoom];
}

/**
 * Draw the line that is being dragged and circle the nodes on one side of it, or else the marked nodes.
 * @param {App} app @param {Geometry} geo
 */
export function sides({ command, picked }, geo) {
  const { line } = command;
  const marked = line?.side ?? picked;
  const dragLine =
    line === null
      ? ""
      : svg`<line class="split-line" x1=${line.from[0]} y1=${line.from[1]} x2=${line.to[0]} y2=${line.to[1]} />`;
  return svg`
    ${marked.map((node) => {
      const { x, y, r } = geo.spots.get(node) ?? { x: 0, y: 0, r: 0 };
      return svg`<circle class="halo" cx=${x} cy=${y} r=${r + 7} />`;
    })}
    ${dragLine}`;
}
