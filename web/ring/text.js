// Measures text in the page's typeface.

import { MIN_TEXT_PX } from "./geometry.js";
import { shortened } from "./shorten.js";

/** @type {CanvasRenderingContext2D | undefined} */
let context;
const WEIGHT = 650;
let family = "";

/** @param {string} text @param {number} size the font size in pixels */
export function widthOf(text, size) {
  context ??= /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
  context.textRendering = "geometricPrecision";
  family ||= getComputedStyle(document.body).fontFamily;
  context.font = `${WEIGHT} ${size}px ${family}`;
  return context.measureText(text).width;
}

/**
 * Fit a text into `width`, in the largest font between `minSize` and `size`. If that is not enough, use a shorter
 * wording, and finally cut that off.
 * @param {string[]} wordings from the longest to the shortest @param {number} size @param {number} width
 * @param {number} [minSize] @param {string[]} [rivals] the texts from which it must still differ
 */
export function fitted(wordings, size, width, minSize = MIN_TEXT_PX, rivals = []) {
  const text = wordings.find((one) => widthOf(one, minSize) <= width);
  if (text !== undefined)
    return { text, font: Math.max(size * Math.min(1, width / Math.max(widthOf(text, size), 1)), minSize) };
  const fits = (/** @type {string} */ cut) => widthOf(cut, minSize) <= width;
  return { text: shortened(wordings[wordings.length - 1], rivals, fits), font: minSize };
}

/** Return as much of a text as fits into `width`. @param {string} text @param {number} size @param {number} width */
export function startWithin(text, size, width) {
  const letters = [...text];
  while (letters.length > 1 && widthOf(letters.join(""), size) > width) letters.pop();
  return letters.join("");
}
