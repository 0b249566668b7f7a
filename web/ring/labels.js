// Labels on the ring: rounded boxes with one or more rows of text, and what they say for a message.

/** @import {Flight, Timeline} from "../log/timeline.js" */
/** @import {Value} from "../log/types.d.ts" */
/** @import {Box, Geometry, Point, Size} from "./geometry.js" */

import { MAX_BATCH_CHARS, styleOf, valueText } from "../log/values.js";
import { nothing, svg } from "../vendor/lit-html/lit-html.js";
import { xy } from "./geometry.js";
import { MIN_TEXT_PX } from "./geometry.js";
import { ring as texts } from "./ring_words.js";
import { shortenedTo } from "./shorten.js";
import { widthOf } from "./text.js";

/**
 * @typedef {{text: string, minor?: boolean, value?: Value | null}} Row `minor`: in a smaller font; `value`: on that value's colour
 */
/** @typedef {Size & {rows: Row[], font: number, pin: number}} Label `pin`: its number in a proof, or 0 */
/**
 * @typedef {{label: Label, box: Box, leader: Point | null}} Placed `leader`: what the label belongs to, if it does not touch it
 */

const ROW_HEIGHT = 1.3;
const PADDING = 0.22;
const PIN_WIDTH = 1.5;

/** @param {Row} row @param {number} font */
const sizeOf = ({ minor }, font) => (minor ? Math.max(font * 0.84, MIN_TEXT_PX) : font);

/** @param {Row[]} rows @param {number} font @param {number} [pin] @returns {Label} */
export function measured(rows, font, pin = 0) {
  const width =
    Math.max(...rows.map((row) => widthOf(row.text, sizeOf(row, font)))) + font * (1.1 + (pin === 0 ? 0 : PIN_WIDTH));
  return {
    rows,
    font,
    pin,
    width,
    height: rows.reduce((sum, row) => sum + sizeOf(row, font) * ROW_HEIGHT, 2 * PADDING * font),
  };
}

/** A value, shortened for a label. @param {Value} value @param {Geometry} geo */
export const valueIn = (value, { small, batches, rivals = [] }) =>
  shortenedTo(valueText(value), rivals, batches ? MAX_BATCH_CHARS : small ? 8 : 12);

/** The values of the instance, shortened for a label. @param {Geometry} geo */
export const rivalsIn = (geo) => (geo.rivals ?? []).map((text) => valueIn(text, geo));

/** The CSS class that sets `--of-value`. @param {Timeline} timeline @param {Value | null | undefined} value */
export const colourOf = (timeline, value) => (value == null ? "" : `sv${styleOf(timeline.values, value).index}`);

/**
 * The rows of a message's label, such as `Accept(3.n5, apple)`.
 * @param {Flight} flight @param {Geometry} geo @param {boolean} [narrow] put the arguments on a row of their own
 * @returns {Row[]}
 */
export function messageRows({ kind, carrier, ballot, value, accepted, promised }, geo, narrow = false) {
  const carried = ["prepare", "promise", "nack"].includes(kind) ? null : value;
  const parts = texts.message({ kind, carrier }, [
    ...(ballot === null || geo.isPlain ? [] : [ballot]),
    ...(carried === null ? [] : [valueIn(carried, geo)]),
  ]);
  /** @type {Row[]} */
  const rows = (narrow && carried !== null ? parts : [parts.join("")]).map((text) => ({ text, value: carried }));
  if (kind === "promise") {
    rows.push({
      minor: true,
      value: accepted?.value,
      text: accepted === null ? texts.nothingAccepted : texts.reports(accepted.ballot, valueIn(accepted.value, geo)),
    });
  }
  if (kind === "nack" && promised !== null) rows.push({ minor: true, text: texts.hasPromised(promised) });
  return rows;
}

/** @param {Timeline} timeline @param {Placed} placed */
export function drawLabel(timeline, { label: { rows, font, pin }, box }) {
  const [left, top] = [box.x - box.width / 2, box.y - box.height / 2];
  const radius = Math.min(font * 0.6, box.height / 2);
  const indent = pin === 0 ? 0 : font * PIN_WIDTH;
  let y = top + PADDING * font;
  const lines = rows.map((row, index) => {
    const [from, size] = [y, sizeOf(row, font)];
    y += size * ROW_HEIGHT;
    const [isFirst, isLast] = [index === 0, index === rows.length - 1];
    const fill = band(
      left,
      box.width,
      isFirst ? top : from,
      isLast ? top + box.height : y + 0.5,
      isFirst ? radius : 0,
      isLast ? radius : 0,
    );
    return { row, size, fill, middle: (from + y) / 2 };
  });
  const frame = (/** @type {string} */ name) =>
    svg`<rect class=${name} x=${left} y=${top} width=${box.width} height=${box.height} rx=${radius} />`;
  const bands = lines.map(({ row, fill }) =>
    row.value == null ? nothing : svg`<path class="band ${colourOf(timeline, row.value)}" d=${fill} />`,
  );
  const captions = lines.map(
    ({ row, size, middle }) =>
      svg`<text class="${row.minor ? "minor" : ""} ${row.value == null ? "" : "on-value"}" x=${box.x + indent / 2}
        y=${middle} font-size=${size}>${row.text}</text>`,
  );
  return svg`
    ${frame("pill")}
    ${bands}
    ${frame("frame")}
    ${captions}
    ${pin === 0 ? nothing : drawPin({ x: left + font * 0.98, y: box.y }, pin, font * 0.68)}`;
}

/** The line from a label to what it belongs to. @param {Pick<Placed, "box" | "leader">} placed */
export function drawLeader({ box, leader }) {
  return leader === null ? nothing : svg`<path class="leader" d="M${xy(box)}L${xy(leader)}" />`;
}

/** The number of an event in a proof. @param {Point} point @param {number} number @param {number} r */
export function drawPin({ x, y }, number, r) {
  return svg`<g class="pin"><circle cx=${x} cy=${y} r=${r} /><text x=${x} y=${y}
    font-size=${Math.max(r * 1.25, MIN_TEXT_PX)}>${number}</text></g>`;
}

/**
 * A rectangle with rounded top and bottom corners.
 * @param {number} left
 * @param {number} width
 * @param {number} top
 * @param {number} bottom
 * @param {number} upper radius
 * @param {number} lower radius
 */
function band(left, width, top, bottom, upper, lower) {
  const corner = (/** @type {number} */ r, /** @type {number} */ dx, /** @type {number} */ dy) =>
    `a${r} ${r} 0 0 1 ${dx * r} ${dy * r}`;
  const upperEdge = `${corner(upper, 1, -1)}h${width - 2 * upper}${corner(upper, 1, 1)}`;
  const lowerEdge = `${corner(lower, -1, 1)}h${2 * lower - width}${corner(lower, -1, -1)}`;
  return `M${left} ${top + upper}${upperEdge}V${bottom - lower}${lowerEdge}Z`;
}
