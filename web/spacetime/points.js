// The signs of key moments. Each kind has its own shape, which the overview, the strip below the ring
// and the legend all use.

/** @typedef {{points: [number, number][], closed: boolean, filled: boolean}} Part in units of which a sign is about eight wide, around 0, 0 */
/** @typedef {{parts: Part[]}} PointSign */

/** @param {...[number, number]} points @returns {Part} */
const line = (...points) => ({ points, closed: false, filled: false });
/** @param {...[number, number]} points @returns {Part} */
const solid = (...points) => ({ points, closed: true, filled: true });
/** @param {...[number, number]} points @returns {Part} */
const hollow = (...points) => ({ points, closed: true, filled: false });

/** Part of a circle. @param {number} radius @param {number} from @param {number} to in turns, clockwise from the right @returns {[number, number][]} */
function round(radius, from = 0, to = 1) {
  const steps = 16;
  return Array.from({ length: steps + 1 }, (_, step) => {
    const angle = 2 * Math.PI * (from + ((to - from) * step) / steps);
    return [Math.round(radius * Math.cos(angle) * 100) / 100, Math.round(radius * Math.sin(angle) * 100) / 100];
  });
}

/** @type {[number, number][]} */
const BOX = [[-3.2, -3.2], [3.2, -3.2], [3.2, 3.2], [-3.2, 3.2]];

/** By kind of key moment. A kind that has a sign in the space-time view uses the same one here. @type {Record<string, PointSign>} */
export const POINT_SIGNS = {
  propose: { parts: [solid([-4, -3], [4, -3], [0, 4])] },
  quorum: { parts: [solid([0, -4.4], [4.4, 0], [0, 4.4], [-4.4, 0])] },
  adopt: { parts: [hollow(...BOX), solid([0, -3.2], [3.2, -3.2], [3.2, 3.2], [0, 3.2])] },
  chosen: { parts: [solid(...BOX)] },
  learned: { parts: [hollow(...round(4.2)), solid(...round(1.6))] },
  all_learned: { parts: [solid(...round(3.8))] },
  kill: { parts: [line([-3.2, -3.2], [3.2, 3.2]), line([3.2, -3.2], [-3.2, 3.2])] },
  restart: { parts: [line(...round(3.4, 0.1, 0.85)), solid([0.6, -3.4], [5, -4.6], [4.4, -0.4])] },
  partition: { parts: [line([-5, 3.5], [-2, -3.5]), line([-1.5, 3.5], [1.5, -3.5]), line([2, 3.5], [5, -3.5])] },
  heal: { parts: [line([-5.4, 3.5], [-2.4, -3.5]), line([-1.4, 0], [1.4, 0]), line([2.4, 3.5], [5.4, -3.5])] },
  pause: { parts: [line([-2, -3.5], [-2, 3.5]), line([2, -3.5], [2, 3.5])] },
  resume: { parts: [solid([-3, -4], [4, 0], [-3, 4])] },
  violation: { parts: [solid([-2.2, -5], [2.2, -5], [1, 1.4], [-1, 1.4]), solid([-1.5, 2.4], [1.5, 2.4], [1.5, 5.2], [-1.5, 5.2])] },
};

/** The signs of the strip below the ring, which has four more kinds of key moment. @type {Record<string, PointSign>} */
export const KEY_MOMENT_SIGNS = {
  ...POINT_SIGNS,
  start: { parts: [line([-3, -4], [-3, 4]), line([-3, 0], [4, 0])] },
  answered: { parts: [solid([-4, 3], [4, 3], [0, -4])] },
  stuck: { parts: [hollow(...round(4.2)), line([0, -2.4], [0, 0], [1.8, 0.8])] },
  step: { parts: [solid(...round(1.8))] },
};

/**
 * @param {CanvasRenderingContext2D} ctx @param {string} kind @param {number} x @param {number} y @param {string} colour
 */
export function pointSign(ctx, kind, x, y, colour) {
  const { parts } = POINT_SIGNS[kind];
  ctx.strokeStyle = ctx.fillStyle = colour;
  ctx.lineWidth = 1.6;
  ctx.setLineDash([]);
  for (const { points, closed, filled } of parts) {
    ctx.beginPath();
    points.forEach(([dx, dy], place) => (place === 0 ? ctx.moveTo(x + dx, y + dy) : ctx.lineTo(x + dx, y + dy)));
    if (closed) ctx.closePath();
    if (filled) ctx.fill();
    else ctx.stroke();
  }
}

/** Return a part as SVG path data. @param {Part} part @param {number} x @param {number} y */
export function pathOf({ points, closed }, x, y) {
  return `M${points.map(([dx, dy]) => `${x + dx} ${y + dy}`).join(" L")}${closed ? " Z" : ""}`;
}
