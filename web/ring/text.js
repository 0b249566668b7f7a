// Measures text in the page's typeface.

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

/** The largest font size, up to `size`, at which a text fits into `width`. @param {string} text @param {number} size @param {number} width */
export function fitting(text, size, width) {
  return size * Math.min(1, width / Math.max(widthOf(text, size), 1));
}
