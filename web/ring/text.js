// Measures text in the page's typeface.

import { MIN_TEXT_PX } from "./geometry.js";

const context = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
context.textRendering = "geometricPrecision";
const WEIGHT = 650;
let family = "";

/** @param {string} text @param {number} size the font size in pixels */
export function widthOf(text, size) {
  family ||= getComputedStyle(document.body).fontFamily;
  context.font = `${WEIGHT} ${size}px ${family}`;
  return context.measureText(text).width;
}

/**
 * Fit a text into `width`, in the largest font up to `size` that is still legible. If that is not enough, use a shorter
 * wording, and finally cut that off.
 * @param {string[]} wordings from the longest to the shortest @param {number} size @param {number} width
 */
export function fitted(wordings, size, width) {
  const text = wordings.find((one) => widthOf(one, MIN_TEXT_PX) <= width);
  if (text === undefined) return { text: cutOff(wordings[wordings.length - 1], width), font: MIN_TEXT_PX };
  return { text, font: Math.max(size * Math.min(1, width / Math.max(widthOf(text, size), 1)), MIN_TEXT_PX) };
}

/** @param {string} text @param {number} width */
function cutOff(text, width) {
  const letters = [...text];
  while (letters.length > 1 && widthOf(`${letters.join("")}…`, MIN_TEXT_PX) > width) letters.pop();
  return `${letters.join("").trimEnd()}…`;
}
