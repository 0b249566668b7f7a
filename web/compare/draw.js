// Draws the two space-time views of a comparison, with a shared cursor.

/** @import {App} from "../state/app.js" */
/** @import {Palette} from "../spacetime/palette.js" */
/** @import {Compare, Compared} from "../state/compare.js" */
/** @import {Diff} from "./align.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { sized } from "../spacetime/canvas.js";
import { valueKey } from "../log/lines.js";
import { ValueColours } from "../log/values.js";
import { firstAt, laneWidth } from "../spacetime/layout.js";
import { readPalette } from "../spacetime/palette.js";
import { label } from "../spacetime/shapes.js";
import { cursorLine, paint } from "../spacetime/spacetime.js";
import { lineAtRow } from "./align.js";
import { geometryOf } from "./view.js";
import { compareWords as words } from "./words.js";

/** The inputs of each canvas's last drawing, so that an unchanged frame is skipped. @type {WeakMap<HTMLCanvasElement, unknown[]>} */
const drawn = new WeakMap();

/** @param {App} app @param {(width: number) => void} resized */
export function drawBoth(app, resized) {
  const { compare } = app;
  const { diff } = compare;
  if (diff === null) return;
  for (const which of /** @type {const} */ (["a", "b"])) {
    const canvas = /** @type {HTMLCanvasElement | null} */ (document.getElementById(`compare-${which}`));
    if (canvas === null) continue;
    const width = /** @type {HTMLElement} */ (canvas.parentElement).clientWidth;
    if (which === "a" && width > 0 && width !== compare.width) resized(width);
    const key = [diff, compare.row, compare.left, compare.scale, width, app.theme, window.devicePixelRatio, document.fonts.status];
    if (drawn.get(canvas)?.every((part, place) => part === key[place])) continue;
    drawn.set(canvas, key);
    drawOne(canvas, compare, diff, which, width);
  }
}

/**
 * Return both timelines with shared value styles, so that a value has the same colour and letter in both.
 * @param {Timeline} a @param {Timeline} b
 */
export function dressed(a, b) {
  const colours = new ValueColours();
  const all = new Map([...a.core.known.values, ...b.core.known.values].map((value) => [valueKey(value), value]));
  colours.add([...all.values()]);
  const worn = (/** @type {Timeline} */ timeline) => /** @type {Timeline} */ (Object.create(timeline, { values: { value: colours.styles } }));
  return { a: worn(a), b: worn(b) };
}

/** @param {HTMLCanvasElement} canvas @param {Compare} compare @param {Compared} diff @param {"a" | "b"} which @param {number} width */
function drawOne(canvas, compare, diff, which, width) {
  const { places } = diff;
  const timeline = diff.worn[which];
  const geo = geometryOf(timeline, places[which], compare, width);
  const ctx = sized(canvas, width, geo.height);
  const palette = readPalette();
  const here = lineAtRow(diff[which], compare.row);
  const instance = timeline.current[Math.max(here, 0)];
  // Draw both runs in full, because later events may differ. The view's own cursor is therefore placed at the
  // end.
  const cursor = timeline.length - 1;
  const quiet = { ...palette, cursor: palette.line };
  paint(ctx, geo, { timeline, cursor, future: true, instance, node: null, selected: -1, related: null }, quiet);
  differences(ctx, geo, diff, places.x, compare, palette);
  const now = geo.gutter + 14 + ((places.x[compare.row] ?? 0) - compare.left) * compare.scale;
  if (now >= geo.gutter) cursorLine(ctx, geo, palette, now);
}

/**
 * Draw a bar below the lanes for each difference, and a line across the lanes at the first one.
 * @param {CanvasRenderingContext2D} ctx @param {import("../spacetime/layout.js").Geometry} geo @param {Diff} diff
 * @param {Float64Array} x per row @param {{left: number, scale: number}} view @param {Palette} palette
 */
function differences(ctx, geo, diff, x, { left, scale }, palette) {
  const px = (/** @type {number} */ row) => geo.gutter + 14 + (x[row] - left) * scale;
  const bottom = geo.height - geo.bottom;
  ctx.save();
  ctx.beginPath();
  ctx.rect(geo.gutter, 0, geo.width - geo.gutter, geo.height);
  ctx.clip();
  for (const [place, hunk] of diff.hunks.entries()) {
    const [from, to] = [px(hunk.from) - 4, px(hunk.to) + 4];
    if (to < geo.gutter || from > geo.width) continue;
    ctx.fillStyle = hunk.moved ? palette.muted : palette.ink;
    // A thin bar if only the order differs, or else a thick one.
    ctx.fillRect(from, bottom + (hunk.moved ? 2 : 0), to - from, hunk.moved ? 3 : 6);
    if (place > 0) continue;
    ctx.strokeStyle = ctx.fillStyle;
    ctx.lineWidth = 2;
    ctx.setLineDash([3, 4]);
    ctx.beginPath();
    ctx.moveTo(from, 44);
    ctx.lineTo(from, bottom + 6);
    ctx.stroke();
    ctx.setLineDash([]);
    const right = from + 100 > geo.width;
    label(ctx, words.firstDifference, right ? from - 4 : from + 4, bottom - 5, String(ctx.fillStyle), palette.card, right ? "right" : "left");
  }
  ctx.restore();
}

/** The row nearest to an x of the canvas. @param {Compare} compare @param {number} px */
export function rowNear({ diff, left, scale, width }, px) {
  const { x } = /** @type {Compared} */ (diff).places;
  const slot = left + (px - (width - laneWidth(width) - 14)) / scale;
  const low = Math.min(firstAt(x, slot), x.length - 1);
  return low > 0 && slot - x[low - 1] < x[low] - slot ? low - 1 : low;
}
