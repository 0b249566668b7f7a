// Draws the past and the future of the space-time view at different opacities.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Geometry} from "./layout.js" */

import { apartAt } from "../log/timeline.js";
import { words } from "../words.js";
import { xOf } from "./layout.js";

/** The opacity of later events. */
export const FAINT = 0.17;
/** The same for what is clipped at the cursor. */
export const FUTURE = FAINT + 0.05;

/** Format an event's time with enough digits to distinguish it from its neighbours. @param {Timeline} timeline @param {number} at */
export function timeOf(timeline, at) {
  return words.ms(timeline.ms[at], apartAt(timeline, at));
}

/** @param {Geometry} geo @param {number} from @param {number} to */
export function visible(geo, from, to) {
  return to >= geo.gutter - 40 && from <= geo.width + 40;
}

/**
 * Draw what lies before the cursor in full, and faintly what lies after it.
 * @param {CanvasRenderingContext2D} ctx @param {Geometry} geo
 * @param {number} from @param {number} to @param {number} now @param {boolean} future
 * @param {(alpha: number) => void} draw
 */
export function split(ctx, geo, from, to, now, future, draw) {
  const clipped = (/** @type {number} */ left, /** @type {number} */ right, /** @type {number} */ alpha) => {
    ctx.save();
    ctx.beginPath();
    ctx.rect(left, 0, right - left, geo.height);
    ctx.clip();
    ctx.globalAlpha = alpha;
    draw(alpha);
    ctx.restore();
  };
  // Clipping is slow, so skip it for shapes that are entirely on one side of the cursor.
  if (to <= now || (from >= now && future)) {
    const alpha = to <= now ? 1 : FUTURE;
    ctx.globalAlpha = alpha;
    draw(alpha);
  } else {
    if (from < now) clipped(0, now, 1);
    if (to > now && future) clipped(now, geo.width, FUTURE);
  }
  ctx.globalAlpha = 1;
}

/** An interval that lasts to the end of the log extends to the edge. @param {Timeline} timeline @param {Geometry} geo @param {number} at */
export function endX(timeline, geo, at) {
  return at >= timeline.length - 1 ? xOf(geo, at) + 14 : xOf(geo, at);
}
