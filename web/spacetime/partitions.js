// Partitions in the space-time view. Lanes keep their order for the whole run, so one partition may
// need several bands, and its label names the nodes on each side.

/** @import {PartitionSpan} from "../log/timeline.js" */
/** @import {Geometry} from "./layout.js" */
/** @import {Palette} from "./palette.js" */
/** @import {Scene} from "./spacetime.js" */

import { compareNodes } from "../log/lines.js";
import { sidesOf } from "../log/timeline.js";
import { words } from "../words.js";
import { partitionsBetween, xOf } from "./layout.js";
import { LABEL_FONT, hatch, label } from "./shapes.js";
import { FAINT, endX, split, visible } from "./time.js";

/** A partition narrower than this many pixels is drawn as a line. */
const HATCH_LEAST = 8;
/** In pixels. A shorter partition is a transient state while links are cut or healed. */
const PARTITION_LEAST = 24;
/** The width in pixels that the label of a starting or healing partition needs. */
const CHANGE_LEAST = 100;
/** With more cut directions than this, the label gives only their number. */
const NAMED = 2;

/** @param {CanvasRenderingContext2D} ctx @param {Geometry} geo @param {Scene} scene @param {Palette} palette @param {number} now */
export function partitions(ctx, geo, { timeline, cursor, future }, palette, now) {
  let free = geo.gutter + 4;
  for (const partition of timeline.walls) {
    const [from, to] = [xOf(geo, partition.from), endX(timeline, geo, partition.to)];
    if (!visible(geo, from, to)) continue;
    const between = partitionsBetween(timeline.lanes, partition.cuts).map(({ above, oneWay }) => ({
      y: geo.top + geo.gap * (above + 0.5),
      oneWay,
    }));
    // Message filters are set one after another, so there are brief intermediate states. These get no
    // sign of their own.
    if (between.length === 0 && to - from < PARTITION_LEAST) continue;
    // Cut links between lanes that are not neighbours still get a mark.
    const bands = between.length > 0 ? between : [{ y: geo.top + geo.gap * (timeline.lanes.length - 1) + 16, oneWay: true }];
    split(ctx, geo, from, to, now, future, () => {
      ctx.fillStyle = palette.wall;
      for (const { y, oneWay } of bands) {
        if (partition.change !== undefined) dotted(ctx, Math.max(from, 0), Math.min(to, geo.width), y, palette.wall);
        else if (to - from < HATCH_LEAST) ctx.fillRect(from, y - 5, Math.max(to - from, 1.5), 10);
        else hatch(ctx, from, y - 5, to - from, 10, palette.wall, oneWay);
      }
    });
    if (partition.from > cursor && !future) continue;
    // The label of a short transition would take the place of the partition's own.
    if (partition.change !== undefined && to - Math.max(from, free) < CHANGE_LEAST) continue;
    ctx.globalAlpha = partition.from > cursor ? FAINT : 1;
    free = partitionName(ctx, geo, partitionText(timeline.members, partition), Math.max(from, free), to, bands[0].y + (between.length > 0 ? -9 : 4), palette);
    ctx.globalAlpha = 1;
  }
}

/** @param {CanvasRenderingContext2D} ctx @param {number} from @param {number} to @param {number} y @param {string} colour */
function dotted(ctx, from, to, y, colour) {
  ctx.strokeStyle = colour;
  ctx.lineWidth = 2;
  ctx.setLineDash([2, 5]);
  ctx.beginPath();
  ctx.moveTo(from, y);
  ctx.lineTo(to, y);
  ctx.stroke();
  ctx.setLineDash([]);
}

/**
 * Label a partition with its sides, or with just "partition" if there is no room.
 * @param {CanvasRenderingContext2D} ctx @param {Geometry} geo @param {string} text @param {number} left
 * @param {number} to where the partition ends @param {number} y @param {Palette} palette
 * @returns {number} where the next one may begin
 */
function partitionName(ctx, geo, text, left, to, y, palette) {
  ctx.font = LABEL_FONT;
  // A partition that has just started is narrow, so its label may extend beyond it.
  const maxWidth = Math.max(to - left, PARTITION_LEAST * 8);
  const shown = to - left < PARTITION_LEAST ? undefined : [text, words.wall].find((one) => ctx.measureText(one).width <= maxWidth);
  if (shown === undefined) return left;
  const wide = ctx.measureText(shown).width;
  const x = Math.max(Math.min(left, geo.width - wide - 6), geo.gutter + 4);
  // The label may overlap the hatching.
  ctx.fillStyle = palette.card;
  ctx.fillRect(x - 3, y - 10, wide + 6, 13);
  label(ctx, shown, x, y, palette.wall, palette.card, "left");
  return x + wide + 10;
}

/* --- in words --------------------------------------------------------------------- */

/** @type {WeakMap<PartitionSpan, string>} */
const known = new WeakMap();

/** @param {string[]} members @param {PartitionSpan} partition */
export function partitionText(members, partition) {
  if (partition.change !== undefined) return words.changes[partition.change];
  const text = known.get(partition) ?? cutText(members, partition.cuts);
  known.set(partition, text);
  return text;
}

/**
 * Describe who cannot reach whom: the sides of a partition, or else the cut links.
 * @param {string[]} members @param {string[]} cuts
 */
export function cutText(members, cuts) {
  const sides = sidesOf(members, cuts);
  if (sides.length > 1) return words.partitionOf(sides.sort((one, other) => compareNodes(one[0], other[0])));
  const ways = waysOf(cuts);
  return ways.length > NAMED ? words.cutCables(cuts.length) : ways.map(({ from, to, both }) => words.noWay(from, to, both)).join(", ");
}

/** @typedef {{from: string[], to: string[], both: boolean}} Way */

/** Group the cut directions by the set of nodes that cannot be reached. @param {string[]} cuts @returns {Way[]} */
function waysOf(cuts) {
  const cut = new Set(cuts);
  /** @type {Map<string, Way>} by the nodes that cannot be reached */
  const ways = new Map();
  const sources = [...new Set(cuts.map((one) => one.split(">")[0]))].sort(compareNodes);
  for (const from of sources) {
    for (const both of [true, false]) {
      const to = cuts
        .map((one) => one.split(">"))
        .filter(([source, end]) => source === from && cut.has(`${end}>${from}`) === both && (!both || compareNodes(from, end) < 0))
        .map(([, end]) => end)
        .sort(compareNodes);
      if (to.length === 0) continue;
      const name = `${both} ${to.join()}`;
      const way = ways.get(name) ?? { from: [], to, both };
      way.from.push(from);
      ways.set(name, way);
    }
  }
  return [...ways.values()];
}
