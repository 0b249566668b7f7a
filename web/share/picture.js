// Exports the space-time view, using the same function that draws it on the screen.

/** @import {App} from "../state/app.js" */
/** @import {Palette} from "../spacetime/palette.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { narrate } from "../log/narration.js";
import { firstAt, geometry, laneWidth, layout } from "../spacetime/layout.js";
import { nowX, paint, paintedArrows } from "../spacetime/spacetime.js";
import { captionsOf } from "./captions.js";
import { legendOf } from "./legend.js";
import { LANE_GAP_PX, LANE_PADDING_PX, labelMessages } from "./message_labels.js";
import { momentText, titleOf } from "./names.js";
import { ShareError } from "../utils/pace.js";
import { estimatedWidth, SvgContext } from "./svg.js";
import { shareWords as words } from "./words.js";

/** A wider picture would be unusable, and its PNG would exceed the limit on canvas size. */
export const WIDTH_MOST = 6000;
const WIDTH_LEAST = 360;
/** Space for labels after the last event. */
const END_MARGIN = 90;
/** The minimum pixels per slot for a whole run, unless the picture would get too wide. */
const SCALE_USUAL = 17;
/** The width of one row in a report. It matches the text, and is legible on A4. */
const ROW_WIDTH = 960;
/** A run that would need more rows is drawn more densely. */
const ROWS_MOST = 8;

/** @typedef {Pick<App, "name" | "timeline" | "cursor" | "future" | "node" | "selected" | "axis" | "left" | "scale" | "width" | "instance">} View */
/** @typedef {{instance: number, related: Uint8Array | null}} Lit the current instance, and the highlighted events */

/**
 * Return the part of the run to draw, and the picture's width.
 * @param {View} view @param {boolean} whole
 * @returns {{view: View, width: number}}
 */
export function framed(view, whole) {
  if (!whole) return { view, width: Math.round(view.width) };
  const timeline = /** @type {Timeline} */ (view.timeline);
  const slots = layout(timeline, view.instance, view.axis).width;
  const margins = WIDTH_MOST - laneWidth(WIDTH_MOST) + END_MARGIN;
  const scale = Math.min(Math.max(view.scale, SCALE_USUAL), (WIDTH_MOST - margins) / slots);
  const width = Math.max(Math.ceil(slots * scale + margins), WIDTH_LEAST);
  return { view: { ...view, left: 0, scale, width }, width };
}

/**
 * @param {View} app @param {Lit} lit @param {Palette} palette
 * @param {{whole: boolean, measure?: (font: string, text: string) => number, ids?: string}} how
 * @returns {string} an SVG file
 */
export function svgPicture(app, lit, palette, { whole, measure, ids }) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const title = words.pictureOf(titleOf(app), momentText(timeline, app.cursor));
  return drawn(framed(app, whole), lit, palette, { title, measure, ids });
}

/**
 * Draw the whole run wrapped into rows. Each row describes the instance that most of its events belong
 * to.
 * @param {View} app @param {Palette} palette
 * @param {{measure?: (font: string, text: string) => number, ids: string}} how
 * @returns {string[]} SVG files, each with ids of its own
 */
export function svgRows(app, palette, { measure, ids }) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const lanes = laneWidth(ROW_WIDTH);
  const { width: slots, place } = layout(timeline, app.instance, app.axis);
  const scale = Math.min(SCALE_USUAL, (ROWS_MOST * lanes - END_MARGIN) / slots);
  const count = Math.ceil((slots * scale + END_MARGIN) / lanes);
  const title = words.pictureOf(titleOf(app), momentText(timeline, app.cursor));
  return Array.from({ length: count }, (_, row) => {
    const left = (row * lanes) / scale;
    const view = { ...app, scale, left, width: ROW_WIDTH };
    const part = { title: words.rowOf(title, row + 1, count), measure, ids: `${ids}${row + 1}-` };
    const spoken = mainInstance(timeline, firstAt(place, left), firstAt(place, left + lanes / scale));
    const lit = { instance: app.instance || spoken, related: null };
    return drawn({ view, width: ROW_WIDTH }, lit, palette, part);
  });
}

/**
 * Return the instance that most events in a range belong to.
 * @param {Timeline} timeline @param {number} first @param {number} end exclusive
 * @returns {number} the run's first instance if no event has one
 */
function mainInstance(timeline, first, end) {
  const { instance } = timeline.core.tables.lines.columns;
  /** @type {Map<number, number>} */
  const counts = new Map();
  for (let at = first; at < end; at += 1) if (instance[at] > 0) counts.set(instance[at], (counts.get(instance[at]) ?? 0) + 1);
  return [...counts].reduce((most, one) => (one[1] > most[1] ? one : most), [timeline.instances[0] ?? 0, 0])[0];
}

/**
 * Lay out the diagram with its message names, its captions and its legend.
 * @param {View} view @param {number} width @param {Lit} lit @param {Palette} palette
 * @param {(font: string, text: string) => number} [measure]
 */
function annotated(view, width, lit, palette, measure = estimatedWidth) {
  const scene = { ...view, timeline: /** @type {Timeline} */ (view.timeline), ...lit };
  const geo = geometry(scene.timeline, view, width, LANE_GAP_PX, LANE_PADDING_PX);
  const arrows = paintedArrows(geo, scene);
  const legend = legendOf(geo, palette, arrows);
  const captions = captionsOf(geo, scene, palette, measure);
  return {
    height: geo.height + legend.height + captions.height,
    /** @param {CanvasRenderingContext2D} ctx */
    draw(ctx) {
      paint(ctx, geo, { ...scene, stepLabels: captions.labels }, palette);
      labelMessages(ctx, geo, palette, arrows, nowX(geo, view.cursor));
      legend.draw(ctx);
      captions.draw(ctx, geo.height + legend.height);
    },
  };
}

/**
 * @param {{view: View, width: number}} frame @param {Lit} lit @param {Palette} palette
 * @param {{title: string, measure?: (font: string, text: string) => number, ids?: string}} how
 */
function drawn({ view, width }, lit, palette, { title, measure, ids }) {
  const timeline = /** @type {Timeline} */ (view.timeline);
  const { height, draw } = annotated(view, width, lit, palette, measure);
  const svg = new SvgContext(width, height, measure);
  draw(/** @type {CanvasRenderingContext2D} */ (/** @type {unknown} */ (svg)));
  const describe = (/** @type {string} */ name) => describeMessage(timeline, name);
  return svg.toSvg({ title, description: words.pictureSays, background: palette.card, describe, ids });
}

/** Describe a message, or return its event ID while the event is loading. @param {Timeline} timeline @param {string} name */
function describeMessage(timeline, name) {
  const at = timeline.at(name);
  return at < 0 || timeline.line(at).pending === true ? name : narrate(timeline.catalogue, timeline.narratedLine(at));
}

/**
 * @param {View} app @param {Lit} lit @param {Palette} palette @param {boolean} whole
 * @returns {Promise<Blob>} a PNG file, at twice the screen's resolution
 */
export async function pngPicture(app, lit, palette, whole) {
  const { view, width } = framed(app, whole);
  const { height, draw } = annotated(view, width, lit, palette, screenMeasure());
  const canvas = document.createElement("canvas");
  [canvas.width, canvas.height] = [width * 2, height * 2];
  const ctx = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  ctx.setTransform(2, 0, 0, 2, 0, 0);
  draw(ctx);
  // Paint the background underneath, because `paint` starts by clearing the canvas.
  ctx.globalCompositeOperation = "destination-over";
  ctx.globalAlpha = 1;
  ctx.fillStyle = palette.card;
  ctx.fillRect(0, 0, width, height);
  return new Promise((done, fail) =>
    canvas.toBlob((blob) => (blob === null ? fail(new ShareError(words.noPicture)) : done(blob)), "image/png"),
  );
}

/** Return a function that measures text in the browser's fonts. @returns {(font: string, text: string) => number} */
export function screenMeasure() {
  const ctx = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
  return (font, text) => {
    ctx.font = font;
    return ctx.measureText(text).width;
  };
}
