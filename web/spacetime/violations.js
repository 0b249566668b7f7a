// Violations in the space-time view: a red band behind the evidence, and a label below the lanes.

/** @import {Geometry} from "./layout.js" */
/** @import {Palette} from "./palette.js" */
/** @import {Scene} from "./spacetime.js" */

import { words } from "../words.js";
import { xOf } from "./layout.js";
import { violationsIn } from "./seen.js";
import { LABEL_FONT, hatch, label } from "./shapes.js";
import { visible } from "./time.js";

/** Return the x coordinates of the visible violations, in order. @param {Geometry} geo @param {Scene} scene @returns {{x: number, past: boolean}[]} */
export function violationsShown(geo, { timeline, cursor, future }) {
  return violationsIn(timeline, geo)
    .filter((point) => point.at <= cursor || future)
    .map((point) => ({ x: xOf(geo, point.at), past: point.at <= cursor }))
    .filter(({ x }) => visible(geo, x, x));
}

/** @param {CanvasRenderingContext2D} ctx @param {Geometry} geo @param {Palette} palette @param {{x: number, past: boolean}[]} broken */
export function violationBands(ctx, geo, palette, broken) {
  for (const { x, past } of broken) {
    ctx.globalAlpha = past ? 1 : 0.3;
    hatch(ctx, x - 6, 42, 12, geo.height - geo.bottom - 42, palette.bad, false);
  }
  ctx.globalAlpha = 1;
}

/**
 * Below the lanes, because step titles and values are above them.
 * @param {CanvasRenderingContext2D} ctx @param {Geometry} geo @param {Palette} palette @param {{x: number, past: boolean}[]} broken
 */
export function violationNames(ctx, geo, palette, broken) {
  ctx.font = LABEL_FONT;
  const half = ctx.measureText(words.violation).width / 2;
  let free = geo.gutter + 2;
  for (const { x, past } of broken) {
    const middle = Math.min(Math.max(x, geo.gutter + 2 + half), geo.width - half - 4);
    if (middle - half < free) continue;
    ctx.globalAlpha = past ? 1 : 0.3;
    label(ctx, words.violation, middle, geo.height - geo.bottom + 4, palette.bad, palette.card, "center");
    free = middle + half + 8;
  }
  ctx.globalAlpha = 1;
}

const PIN = 9;

/** Number the events that are evidence for the current violation. @param {CanvasRenderingContext2D} ctx @param {Geometry} geo @param {Scene} scene @param {Palette} palette */
export function proofs(ctx, geo, { timeline, pins = new Map() }, palette) {
  for (const [at, number] of pins) {
    const y = geo.lane.get(timeline.nodeOf(at));
    if (y === undefined) continue;
    const x = xOf(geo, at) - PIN;
    ctx.beginPath();
    ctx.arc(x, y - 2 * PIN, PIN, 0, 2 * Math.PI);
    ctx.fillStyle = palette.bad;
    ctx.fill();
    ctx.font = LABEL_FONT;
    ctx.textAlign = "center";
    ctx.fillStyle = palette.card;
    ctx.fillText(String(number), x, y - 2 * PIN + 4);
  }
}
