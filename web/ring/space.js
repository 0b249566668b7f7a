// Finds free space for the labels of one frame. Every label goes through `Space`, so no label can
// cover a node or another label, or leave the ring's area.

/** @import {Box, Circle, Geometry, Point, Size} from "./geometry.js" */

import { gapTo, overlap } from "./geometry.js";

const GAP_PX = 3;

export class Space {
  /** @param {Geometry} geo @param {Box[]} boxes already in use */
  constructor(geo, boxes) {
    this.geo = geo;
    this.boxes = [...boxes];
    /** @type {Circle[]} */
    this.circles = [...geo.spots.values()];
  }

  /** @param {Box} box */
  isFree(box) {
    const { width, height } = this.geo;
    if (
      Math.abs(box.x - width / 2) > (width - box.width) / 2 - 1 ||
      Math.abs(box.y - height / 2) > (height - box.height) / 2 - 1
    )
      return false;
    return (
      this.circles.every((circle) => gapTo(box, circle) >= GAP_PX) &&
      !this.boxes.some((other) => overlap(box, other, GAP_PX))
    );
  }

  /**
   * Reserve the free candidate with the lowest cost.
   * @param {Size} size @param {Iterable<Point & {cost: number}>} candidates in order of their cost
   * @param {(box: Box) => number} [penalty] added to the cost; never negative, and Infinity rejects the candidate
   * @returns {Box | null} null if no candidate is free
   */
  take({ width, height }, candidates, penalty = () => 0) {
    let [best, lowest] = [/** @type {Box | null} */ (null), Infinity];
    for (const { x, y, cost } of candidates) {
      if (cost >= lowest) break;
      const box = { x, y, width, height };
      const total = this.isFree(box) ? cost + penalty(box) : Infinity;
      if (total < lowest) [best, lowest] = [box, total];
    }
    if (best !== null) this.boxes.push(best);
    return best;
  }

  /**
   * Reserve the free place that is nearest to a point.
   * @param {Size} size @param {Point} origin @param {{reach?: number, penalty?: (box: Box) => number}} [options] `reach`: the maximum distance
   */
  takeNear(size, origin, { reach = Math.max(this.geo.width, this.geo.height), penalty } = {}) {
    return this.take(size, around(origin, reach, this.geo.font * 0.6), penalty);
  }
}

/**
 * Points on growing circles around `origin`; the cost is the distance.
 * @param {Point} origin @param {number} reach @param {number} step
 */
function* around({ x, y }, reach, step) {
  for (let radius = 0; radius <= reach; radius += step) {
    const count = 4 * Math.ceil((Math.PI * radius) / step / 2) || 1;
    for (let index = 0; index < count; index += 1) {
      const angle = (index / count) * 2 * Math.PI;
      yield { x: x + radius * Math.sin(angle), y: y - radius * Math.cos(angle), cost: radius };
    }
  }
}

/** How many of the lines pass through a box. @param {Box} box @param {Point[][]} lines each as samples */
export function crossings(box, lines) {
  return lines.filter((points) =>
    points.some(({ x, y }) => Math.abs(x - box.x) <= box.width / 2 && Math.abs(y - box.y) <= box.height / 2),
  ).length;
}
