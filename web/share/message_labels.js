// Names the arrows of an exported space-time picture, because a slide has no tooltips.

/** @import {Flight} from "../log/timeline.js" */
/** @import {Drawn} from "../spacetime/arrows.js" */
/** @import {Geometry} from "../spacetime/layout.js" */
/** @import {Palette} from "../spacetime/palette.js" */

import { shortText } from "../log/values.js";
import { LABEL_FONT, label } from "../spacetime/shapes.js";
import { words } from "../words.js";

export const LANE_GAP_PX = 110;
/** Room for labels between the outer lanes and the steps above or the axis below. */
export const LANE_PADDING_PX = 22;
/** The distances below a lane that are free of its marks, of reported values and of the next lane's captions. */
const ROWS_PX = [36, 74, 22];
/** The rows next to a lane, as distances below it. The negative one is a row of the previous lane. */
const NEAR_ROWS_PX = [22, 74 - LANE_GAP_PX, 36];
const MARGIN_PX = 6;

/** Return a name such as "Accept(2.n1, x)" or "Promise(3.n2, (2.n1, x))". @param {Flight} flight */
function nameOf({ kind, carrier, ballot, value, accepted }) {
  const report = accepted === null ? "none" : `(${accepted.ballot}, ${shortText(accepted.value, 12)})`;
  const payload = kind === "promise" ? report : value === null ? null : shortText(value, 12);
  const contents = [ballot, payload].filter((part) => part !== null);
  return words.messageName({ kind, carrier }) + (contents.length === 0 ? "" : `(${contents.join(", ")})`);
}

/** Return the points at which an arrow crosses a row of labels. @param {Geometry} geo @param {number[][]} points */
function crossings(geo, points) {
  const rows = [...geo.lane.values()].flatMap((lane) => ROWS_PX.map((offset) => lane + offset));
  return points.slice(1).flatMap(([toX, toY], index) => {
    const [fromX, fromY] = points[index];
    const crossed = rows.filter((y) => (y - fromY) * (y - toY) < 0);
    return crossed.map((y) => ({ x: fromX + ((toX - fromX) * (y - fromY)) / (toY - fromY), y }));
  });
}

/**
 * Return the points next to a node's message to itself, which crosses no row. Those at which a label
 * would cover the fewest arrows come first.
 * @param {number[][]} points @param {{x: number, y: number}[]} crossed by any arrow @param {number} half the label's width
 */
function pointsNear(points, crossed, half) {
  const [[fromX, lane], [toX]] = points;
  /** @param {{x: number, y: number}} point */
  const covered = ({ x, y }) => crossed.filter((other) => other.y === y && Math.abs(other.x - x) < half).length;
  const near = [(fromX + toX) / 2, fromX].flatMap((x) => NEAR_ROWS_PX.map((offset) => ({ x, y: lane + offset })));
  return near.toSorted((one, other) => covered(one) - covered(other));
}

/**
 * Name each Promise, because their reports differ. Write any other name once, on the first of its
 * arrows that has room. Messages that arrived are preferred.
 * @param {CanvasRenderingContext2D} ctx @param {Geometry} geo @param {Palette} palette
 * @param {Drawn[]} arrows @param {number} endX where the arrows are cut off
 */
export function labelMessages(ctx, geo, palette, arrows, endX) {
  /** @type {{x: number, y: number, half: number}[]} */
  const placed = [];
  const named = new Set();
  const crossed = arrows.flatMap(({ way }) => crossings(geo, way.points));
  const rank = (/** @type {Drawn} */ { flight }) => (flight.fate === "received" ? 0 : 1);
  ctx.font = LABEL_FONT;
  for (const { flight, way, alpha } of arrows.toSorted((one, other) => rank(one) - rank(other))) {
    const name = nameOf(flight);
    const key = `${flight.instance} ${name} ${flight.kind === "promise" ? flight.source : ""}`;
    if (named.has(key)) continue;
    const half = (ctx.measureText(name).width + MARGIN_PX) / 2;
    const isOwnPromise = flight.kind === "promise" && flight.source === flight.to;
    const point = (isOwnPromise ? pointsNear(way.points, crossed, half) : crossings(geo, way.points))
      .filter(({ x }) => x - half >= geo.gutter && x + half <= geo.width && x <= endX)
      .find(({ x, y }) => placed.every((other) => other.y !== y || Math.abs(other.x - x) >= other.half + half));
    if (point === undefined) continue;
    placed.push({ ...point, half });
    named.add(key);
    ctx.globalAlpha = alpha;
    ctx.fillStyle = palette.card;
    ctx.fillRect(point.x - half, point.y - 7, half * 2, 14);
    label(ctx, name, point.x, point.y + 4, palette.ink, palette.card, "center");
  }
  ctx.globalAlpha = 1;
}
