// Network faults on the ring. A partition is a dashed line between its sides. If only some links
// are cut, each is a short stub that ends in a cross, because a line between two nodes would look
// like a connection. Both have a label.

/** @import {State} from "../log/types.d.ts" */
/** @import {Circle, Geometry, Point} from "./geometry.js" */
/** @import {Row} from "./labels.js" */

import { sidesOf } from "../log/timeline.js";
import { between, distance, towards, xy } from "./geometry.js";
import { ring as texts } from "./ring_words.js";

/**
 * @typedef {object} Partition
 * @property {string} line the SVG path of the partition; empty if there is none
 * @property {string} stubs the SVG path of the other cut links; empty if there are none
 * @property {Point[]} ends of the stubs
 * @property {Point[]} points samples along the line
 * @property {Point} anchor where the label should be
 * @property {Row[]} rows of the label
 * @property {string[]} cuts the links
 * @property {string[][]} sides the groups of nodes that can still reach each other
 * @property {"cutting" | "healing" | undefined} change set unless the fault is in force
 */

const MAX_ROWS = 3;

/** Return the cuts in force, and those that are starting or ending. @param {State} state @param {Geometry} geo */
export function partitionsOf({ members, cuts, changing }, geo) {
  return [
    partitionOf(members, cuts, undefined, geo),
    partitionOf(members, changing?.cutting ?? [], "cutting", geo),
    partitionOf(members, changing?.healing ?? [], "healing", geo),
  ].filter((partition) => partition !== null);
}

/**
 * @param {string[]} members @param {string[]} cuts @param {Partition["change"]} change @param {Geometry} geo
 * @returns {Partition | null}
 */
function partitionOf(members, cuts, change, geo) {
  if (cuts.length === 0) return null;
  const nodes = [...geo.spots.keys()].filter((node) => members.includes(node));
  const spotOf = (/** @type {string} */ node) => /** @type {Circle} */ (geo.spots.get(node));
  const sides = sidesOf(nodes, cuts);
  const sideOf = (/** @type {string} */ node) => sides.findIndex((side) => side.includes(node));
  const gaps = nodes.flatMap((node, index) => {
    const next = nodes[(index + 1) % nodes.length];
    return sideOf(node) === sideOf(next)
      ? []
      : [{ point: gapAfter(spotOf(node), spotOf(next), geo), side: sideOf(next) }];
  });
  // Enclose each run of neighbours that is not on the largest side.
  const curves = gaps.flatMap(({ point, side }, index) =>
    side === 0 ? [] : [curve(point, gaps[(index + 1) % gaps.length].point, geo)],
  );
  const links = linksWithin(sides, cuts);
  const stubs = links.map(([from, to]) => stub(spotOf(from), spotOf(to), geo));
  const points = curves.flat();
  const title = curves.length === 0 ? texts.linksCut : texts.partition;
  const details = change
    ? [texts.oneByOne[change]]
    : [...(gaps.length > 2 ? [texts.sides(sides)] : []), ...linkTexts(links)];
  return {
    cuts,
    change,
    sides,
    line: curves.map((samples) => `M${samples.map(xy).join("L")}`).join(""),
    stubs: stubs.map(({ path }) => path).join(""),
    ends: stubs.map(({ end }) => end),
    points,
    anchor:
      curves.length === 0
        ? { x: geo.cx, y: geo.cy }
        : curves
            .flatMap((samples) => [samples[0], samples[samples.length - 1]])
            .reduce((low, end) => (end.y > low.y ? end : low)),
    rows: [
      { text: change ? texts.changing(change, curves.length > 0) : title },
      ...details
        .slice(0, MAX_ROWS)
        .map((text, row) => ({ minor: true, text: row === MAX_ROWS - 1 && details.length > MAX_ROWS ? "…" : text })),
    ],
  };
}

/** Return the cut links whose ends are on the same side. @param {string[][]} sides @param {string[]} cuts */
function linksWithin(sides, cuts) {
  const links = cuts.map((cut) => cut.split(">"));
  return links.filter((link) => sides.some((side) => link.every((node) => side.includes(node))));
}

/** Describe the sides of a partition in words, because a screen reader cannot see the line. @param {string[][]} sides */
export function describeSides(sides) {
  return sides.slice(0, -1).map((side, index) => texts.cannotReach(side, sides.slice(index + 1).flat(), true));
}

/** Describe a partition's sides and all other cut links. @param {string[]} members @param {string[]} cuts */
export function describeCuts(members, cuts) {
  const sides = sidesOf(members, cuts);
  return [...describeSides(sides), ...linkTexts(linksWithin(sides, cuts))];
}

/**
 * The point between a node and its clockwise neighbour.
 * @param {Point} one @param {Point} next @param {Geometry} geo @returns {Point}
 */
function gapAfter(one, next, { cx, cy, r }) {
  const middle = between(one, next, 0.5);
  // The middle of two opposite nodes is the centre, which gives no direction.
  return distance(middle, { x: cx, y: cy }) > r / 2
    ? middle
    : towards(middle, { x: middle.x + next.y - one.y, y: middle.y - next.x + one.x }, r);
}

/**
 * Samples of a line that enters the ring at one gap and leaves it at another.
 * @param {Point} from @param {Point} to @param {Geometry} geo @returns {Point[]}
 */
function curve(from, to, geo) {
  const centre = { x: geo.cx, y: geo.cy };
  const [inFrom, inTo] = [from, to].map((point) => between(centre, point, 0.45));
  const bend = Array.from({ length: 33 }, (_, step) => {
    const t = step / 32;
    const middle = between(inFrom, inTo, t);
    return between(between(between(from, inFrom, t), middle, t), between(middle, between(inTo, to, t), t), t);
  });
  const tail = (/** @type {Point} */ gap) =>
    Array.from({ length: 8 }, (_, step) => towards(gap, centre, -geo.r * 0.16 * (step + 1))).filter(
      ({ x, y }) => x > 2 && x < geo.width - 2 && y > geo.corners[0].height && y < geo.height - 2,
    );
  return [...tail(from).reverse(), ...bend, ...tail(to)];
}

/** @param {Circle} from @param {Circle} to @param {Geometry} geo */
function stub(from, to, { r }) {
  const length = Math.min(r * 0.4, (distance(from, to) - from.r - to.r) * 0.3);
  const [start, end] = [towards(from, to, from.r), towards(from, to, from.r + length)];
  // The cross is turned with the stub, so that neither of its strokes continues the stub.
  const unit = towards({ x: 0, y: 0 }, { x: to.x - from.x, y: to.y - from.y }, r * 0.07);
  const stroke = (/** @type {number} */ dx, /** @type {number} */ dy) =>
    `M${xy({ x: end.x - dx, y: end.y - dy })}L${xy({ x: end.x + dx, y: end.y + dy })}`;
  const cross = stroke(unit.x - unit.y, unit.y + unit.x) + stroke(unit.x + unit.y, unit.y - unit.x);
  return { end, path: `M${xy(start)}L${xy(end)}${cross}` };
}

/**
 * Describe cut links, grouping the senders that have lost the same receivers.
 * @param {string[][]} links each as sender and receiver
 */
function linkTexts(links) {
  const isCut = (/** @type {string} */ from, /** @type {string} */ to) =>
    links.some((link) => link[0] === from && link[1] === to);
  /** @type {Map<string, {from: string[], to: string[], both: boolean}>} */
  const groups = new Map();
  const senders = [...new Set(links.map(([from]) => from))].sort();
  for (const both of [true, false]) {
    for (const from of senders) {
      const to = links
        .filter((link) => link[0] === from && isCut(link[1], from) === both && (!both || from < link[1]))
        .map((link) => link[1])
        .sort();
      const key = `${both} ${to}`;
      if (to.length > 0) groups.set(key, { from: [...(groups.get(key)?.from ?? []), from], to, both });
    }
  }
  return [...groups.values()].map(({ from, to, both }) => texts.cannotReach(from, to, both));
}
