// Positions of nodes and message routes on the ring, in pixels. No DOM access.

/** @typedef {{x: number, y: number}} Point */
/** @typedef {Point & {r: number}} Circle */
/** @typedef {{width: number, height: number}} Size */
/** @typedef {Point & Size} Box `x` and `y` are its centre */
/**
 * @typedef {object} Geometry
 * @property {number} width
 * @property {number} height
 * @property {number} cx
 * @property {number} cy
 * @property {number} r the radius of a node
 * @property {number} font the font size of a message label
 * @property {number} tagFont the font size of a tag on a node's edge
 * @property {number} margin the free space around the nodes
 * @property {boolean} [batches] whether values are Multi-Paxos batches, whose names are longer
 * @property {boolean} [isPlain] whether to leave out instances, ballots, reply counts, timers and unfinished disk writes
 * @property {boolean} [hidesPromises] whether the tour's style sheet hides each node's promise
 * @property {string[]} [rivals] the values of the instance, which must not look alike when they are cut
 * @property {boolean} small whether the ring is about as small as on a phone
 * @property {[Box, Box]} corners reserved at the top: left for the current instance, right for the other instances
 * @property {Map<string, Circle>} spots by node, in clockwise order
 */

/** A node's radius as a fraction of the ring's side, by number of nodes. @type {[number, number][]} */
const NODE_FRACTIONS = [[4, 0.125], [5, 0.112], [7, 0.095], [9, 0.083], [Infinity, 0.066]];
/** Added on a small ring, so that the words inside a node stay readable. */
const SMALL_EXTRA = 0.02;
const SMALL_PX = 480;
const MIN_FONT_PX = 11;
/** A text on the ring is shortened rather than set smaller than this. */
export const MIN_TEXT_PX = 10;
/** The same for a node, whose four rows would overlap if it is tiny. @param {number} r */
export const minNodeText = (r) => Math.min(MIN_TEXT_PX, r / 3);
/** The width that a tag's usual texts need in the smallest font. */
const TAG_PX = 112;
/** The width, in radii, that the layout keeps free for a tag. Reserving `TAG_PX` would shrink the nodes on a short phone. */
const TAG_RADII = 2.1;
/** An external client has no acceptor state, so its circle is smaller. */
const GUEST_SCALE = 0.62;
/** The ring may become an ellipse with up to this ratio, to use a space that is not square. */
const MAX_STRETCH = 1.2;

/**
 * @param {number} width @param {number} height @param {string[]} lanes the nodes, in clockwise order
 * @param {Size | null} [picker] the size of the slot picker, which takes the top right corner
 * @returns {Geometry}
 */
export function geometry(width, height, lanes, picker = null) {
  const side = Math.min(width, height);
  const small = side < SMALL_PX;
  const font = Math.max(MIN_FONT_PX, side * 0.0215);
  const margin = font * 1.05;
  const corner = { width: Math.min(font * 12.5, width * 0.35), height: font * 4.4 };
  const right = picker ?? corner;
  /** @type {[Box, Box]} */
  const corners = [
    { ...corner, x: margin / 2 + corner.width / 2, y: corner.height / 2 },
    { ...right, x: width - margin / 2 - right.width / 2, y: right.height / 2 },
  ];
  const fraction = /** @type {[number, number]} */ (NODE_FRACTIONS.find(([most]) => lanes.length <= most))[1] + (small ? SMALL_EXTRA : 0);
  // Move the top of the ring down until the nodes and their tags clear both corners.
  for (let top = 0; ; top += 4) {
    const r = Math.min(width, height - top) * fraction;
    const seats = seated(lanes, r, { x: width / 2, y: (height + top) / 2, width: width - 2 * margin, height: height - top - 2 * margin });
    const isClear = [...seats.spots.values()].every((spot) =>
      corners.every((box) => gapTo(box, spot) > margin / 2 && !overlap(box, { x: spot.x, y: spot.y - spot.r, width: spot.r * TAG_RADII, height: margin * 2 })),
    );
    if (isClear || top > Math.max(corner.height, right.height) + margin) return { width, height, r, font, tagFont: Math.max(Math.min(font * 0.88, r * 0.25), minNodeText(r)), margin, small, corners, ...seats };
  }
}

/** The maximum width of a tag on a node's edge. On a small node, it extends into the margin. @param {Circle} spot */
export const tagWidth = ({ r }) => Math.max(r * TAG_RADII, Math.min(2 * (r + MIN_FONT_PX), TAG_PX));

/** Spread the nodes over an ellipse that fills `area`. @param {string[]} lanes @param {number} r @param {Box} area */
function seated(lanes, r, area) {
  const units = lanes.map((_, index) => {
    const angle = (index / lanes.length) * 2 * Math.PI;
    return { x: Math.sin(angle), y: -Math.cos(angle) };
  });
  const [right, bottom] = [Math.max(...units.map(({ x }) => x), 0.5), Math.max(...units.map(({ y }) => y), 0.5)];
  const [fitX, fitY] = [(area.width / 2 - r) / right, (area.height - 2 * r) / (1 + bottom)];
  const [rx, ry] = [Math.min(fitX, fitY * MAX_STRETCH), Math.min(fitY, fitX * MAX_STRETCH)];
  const [cx, cy] = [area.x, area.y + (ry * (1 - bottom)) / 2];
  const spots = new Map(lanes.map((node, index) => [node, { x: cx + rx * units[index].x, y: cy + ry * units[index].y, r: node.startsWith("g") ? r * GUEST_SCALE : r }]));
  return { cx, cy, spots };
}

/** @param {Point} one @param {Point} other */
export const distance = (one, other) => Math.hypot(one.x - other.x, one.y - other.y);

/** @param {Point} one @param {Point} other @param {number} fraction @returns {Point} */
export const between = (one, other, fraction) => ({ x: one.x + (other.x - one.x) * fraction, y: one.y + (other.y - one.y) * fraction });

/** The point `length` pixels from `from` in the direction of `to`. @param {Point} from @param {Point} to @param {number} length */
export const towards = (from, to, length) => between(from, to, length / (distance(from, to) || 1));

/** @param {Point[]} points @returns {Point} */
export const centreOf = (points) => ({ x: points.reduce((sum, { x }) => sum + x, 0) / points.length, y: points.reduce((sum, { y }) => sum + y, 0) / points.length });

/** The distance from a box to a circle or a point; negative if a circle reaches into the box. @param {Box} box @param {Point & {r?: number}} circle */
export function gapTo(box, { x, y, r = 0 }) {
  return Math.hypot(Math.max(Math.abs(box.x - x) - box.width / 2, 0), Math.max(Math.abs(box.y - y) - box.height / 2, 0)) - r;
}

/** Whether two boxes are closer than `gap`. @param {Box} one @param {Box} other */
export function overlap(one, other, gap = 0) {
  return Math.abs(one.x - other.x) < (one.width + other.width) / 2 + gap && Math.abs(one.y - other.y) < (one.height + other.height) / 2 + gap;
}

/** A point as SVG path coordinates. @param {Point} point */
export const xy = ({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`;

/** @typedef {{start: Point, control: Point, end: Point, points: Point[]}} Route a quadratic curve; `points` are samples along it */

const SAMPLES = 32;

/**
 * The route of a message. It keeps to the right, so that a request and its reply do not coincide,
 * and bends towards the centre if another node is in the way. A message from a node to itself
 * stays at one point beside the node.
 * @param {Geometry} geo @param {Circle} from @param {Circle} to @param {number} [lane] how many messages already use this route
 * @returns {Route}
 */
export function route(geo, from, to, lane = 0) {
  const centre = { x: geo.cx, y: geo.cy };
  if (from === to) {
    const point = towards(from, centre, from.r + geo.font * 1.3);
    return { start: point, control: point, end: point, points: [point] };
  }
  const shift = (geo.r * (0.12 + 0.24 * Math.min(lane, 3))) / distance(from, to);
  const middle = between(from, to, 0.5);
  const others = [...geo.spots.values()].filter((spot) => spot !== from && spot !== to);
  for (let bend = 0; ; bend += 0.2) {
    const bent = between(middle, centre, bend);
    const aside = (/** @type {Point} */ { x, y }) => ({ x: x - (to.y - from.y) * shift, y: y + (to.x - from.x) * shift });
    const control = aside(bent);
    const edge = (/** @type {Circle} */ spot) => towards(spot, aside(towards(spot, bent, spot.r)), spot.r + 3);
    const curve = { start: edge(from), control, end: edge(to) };
    const points = Array.from({ length: SAMPLES + 1 }, (_, step) => along(curve, step / SAMPLES));
    if (bend >= 1 || others.every((spot) => points.every((point) => distance(point, spot) > spot.r * 1.15))) return { ...curve, points };
  }
}

/** @param {Omit<Route, "points">} route @param {number} fraction */
export const along = ({ start, control, end }, fraction) => between(between(start, control, fraction), between(control, end, fraction), fraction);

/** The SVG paths of an arrow's shaft and head. @param {Route} route @param {number} size the length of the head */
export function arrow({ start, control, end }, size) {
  const base = towards(end, control, size);
  const [dx, dy] = [(end.y - base.y) * 0.45, (base.x - end.x) * 0.45];
  return { shaft: `M${xy(start)}Q${xy(control)} ${xy(base)}`, head: `M${xy(end)}L${xy({ x: base.x + dx, y: base.y + dy })}L${xy({ x: base.x - dx, y: base.y - dy })}Z` };
}

/** The SVG path of the part of a circle above or below a horizontal chord. @param {Circle} circle @param {number} offset of the chord below the centre @param {"below" | "above"} part */
export function segment({ x, y, r }, offset, part) {
  const half = Math.sqrt(r * r - offset * offset);
  const large = (part === "below") === offset < 0 ? 1 : 0;
  return `M${xy({ x: x - half, y: y + offset })}A${r.toFixed(1)} ${r.toFixed(1)} 0 ${large} ${part === "below" ? 0 : 1} ${xy({ x: x + half, y: y + offset })}Z`;
}

/** The SVG path of a rounded outline at a distance of `radius` around points. @param {Point[]} points convex, in clockwise order @param {number} radius */
export function outline(points, radius) {
  const corners = points.length === 1 ? [points[0], { x: points[0].x + 0.1, y: points[0].y }] : points;
  const sides = corners.map((from, index) => {
    const to = corners[(index + 1) % corners.length];
    const scale = radius / distance(from, to);
    return [from, to].map(({ x, y }) => xy({ x: x + (to.y - from.y) * scale, y: y - (to.x - from.x) * scale }));
  });
  return `M${sides[0][0]}${sides.map(([, end], index) => `L${end}A${radius.toFixed(1)} ${radius.toFixed(1)} 0 0 1 ${sides[(index + 1) % sides.length][0]}`).join("")}Z`;
}
