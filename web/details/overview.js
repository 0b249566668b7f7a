// The overview above the space-time view: the whole run, its key moments and the visible part.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Layout} from "../spacetime/layout.js" */
/** @import {Palette} from "../spacetime/palette.js" */

import { findMask } from "../find/search.js";
import { styleOf } from "../log/values.js";
import { binsOf } from "../spacetime/density.js";
import { laneWidth, layout } from "../spacetime/layout.js";
import { asLine } from "../spacetime/palette.js";
import { pointSign } from "../spacetime/points.js";
import { pointsOfKind } from "../spacetime/seen.js";

const HEIGHT = 34;
/** With more key moments than this, only the rare kinds are drawn. */
const MANY = 150;
const RARE = new Set(["kill", "restart", "partition", "heal", "pause", "violation"]);

/** Draw a tick for each search result. @param {CanvasRenderingContext2D} ctx @param {App} app @param {Timeline} timeline @param {Layout} where @param {(slot: number) => number} px @param {Palette} palette */
function foundTicks(ctx, app, timeline, where, px, palette) {
  const mask = findMask(app);
  if (mask === null) return;
  ctx.fillStyle = palette.cursor;
  let free = -1;
  for (let at = 0; at < Math.min(mask.length, timeline.length); at += 1) {
    if (!mask[at] || !where.shown[at]) continue;
    const x = px(where.x[at]);
    if (x < free) continue;
    ctx.fillRect(x - 0.5, 24, 1.5, 5);
    free = x + 2;
  }
}

/** A key moment has the colour of its event's value. @param {Timeline} timeline @param {{at: number, kind: string}} point @param {Palette} palette */
function colourOf({ core, values }, { at, kind }, palette) {
  if (kind === "violation") return palette.bad;
  const worn = core.tables.lines.columns.value[at];
  return worn < 0 || kind === "quorum" ? palette.ink : asLine(styleOf(values, core.known.values[worn]).colour);
}

/** How long counts are cached while events arrive, in milliseconds. */
const REST_MS = 150;

/** @type {{buffer: unknown, count: number, at: number, width: number, counts: Float64Array}} */
let counted = { buffer: null, count: 0, at: 0, width: 0, counts: new Float64Array(0) };

/** Count the events in each bar of the overview. @param {Timeline} timeline @param {Layout} where @param {number} width */
function countsOf(timeline, where, width) {
  const same = counted.buffer === where.x.buffer && counted.width === width;
  const now = performance.now();
  // A growing run changes the overview too little to count again in every frame.
  if (same && (counted.count === timeline.length || now - counted.at < REST_MS)) return counted.counts;
  const counts = new Float64Array(Math.ceil(width / 3) + 1);
  const bins = binsOf(timeline, where);
  const last = Math.ceil(where.width / bins.step);
  for (let bin = 0; bin < last; bin += 1) {
    const bar = Math.floor((4 + (((bin + 0.5) * bins.step) / where.width) * (width - 8)) / 3);
    for (let place = 0; place < bins.wide; place += 1) counts[bar] += bins.counts[bin * bins.wide + place];
  }
  counted = { buffer: where.x.buffer, count: timeline.length, at: now, width, counts };
  return counts;
}

/** @param {CanvasRenderingContext2D} ctx @param {App} app @param {Timeline} timeline @param {Palette} palette */
export function paintOverview(ctx, app, timeline, palette) {
  const where = layout(timeline, app.instance, app.axis);
  const width = app.width;
  const px = (/** @type {number} */ slot) => 4 + (slot / where.width) * (width - 8);
  ctx.clearRect(0, 0, width, HEIGHT);
  ctx.fillStyle = palette.line;
  ctx.fillRect(0, 12, width, 12);

  const counts = countsOf(timeline, where, width);
  const most = counts.reduce((one, other) => Math.max(one, other), 1);
  ctx.fillStyle = palette.muted;
  ctx.globalAlpha = 0.55;
  counts.forEach((count, index) => ctx.fillRect(index * 3, 24 - 12 * Math.sqrt(count / most), 2.4, 12 * Math.sqrt(count / most)));
  ctx.globalAlpha = 1;
  foundTicks(ctx, app, timeline, where, px, palette);

  const many = timeline.points.length > MANY;
  let free = -1;
  for (const point of many ? pointsOfKind(timeline, RARE) : timeline.points) {
    if (point.at > app.cursor && !app.future) break;
    if (app.instance !== 0 && point.instance !== null && point.instance !== app.instance) continue;
    const x = px(where.x[point.at]);
    // In a long run many key moments share a position. A violation is always drawn.
    if (many && x < free && point.kind !== "violation") continue;
    free = x + 2;
    ctx.globalAlpha = point.at <= app.cursor ? 1 : 0.45;
    pointSign(ctx, point.kind, x, 6, colourOf(timeline, point, palette));
    ctx.fillRect(x - 0.5, 12, 1, 12);
  }
  ctx.globalAlpha = 1;

  const [left, right] = [px(app.left), px(Math.min(app.left + laneWidth(width) / app.scale, where.width))];
  ctx.strokeStyle = palette.lane;
  ctx.lineWidth = 1.5;
  ctx.strokeRect(left + 0.75, 10.75, right - left - 1.5, 14.5);
  const now = px(where.x[Math.max(app.cursor, 0)]);
  ctx.fillStyle = palette.cursor;
  ctx.beginPath();
  ctx.moveTo(now, 24);
  ctx.lineTo(now - 5, 32);
  ctx.lineTo(now + 5, 32);
  ctx.fill();
  ctx.fillRect(now - 1, 10, 2, 16);
}
