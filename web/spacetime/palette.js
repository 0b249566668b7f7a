// The canvas's colours and typeface, read from style.css. Only values are coloured.

/** The CSS colour of each part of the drawing that has no value. */
const INKS = {
  ink: "ink",
  muted: "muted",
  card: "card",
  line: "line",
  lane: "lane",
  cursor: "ink",
  prepare: "muted",
  accept: "ink",
  accepted: "muted",
  nack: "ink",
  learn: "lane",
  quiet: "lane",
  wall: "muted",
  bad: "bad",
};

/** @typedef {typeof INKS & {fillAlpha: number}} Palette */

/** The fallbacks are for exported pictures, opened where Inter is not installed. */
export const FACE = "Inter, system-ui, sans-serif";

/** @param {(ink: string) => string} colourOf @param {number} fillAlpha @returns {Palette} */
export function paletteOf(colourOf, fillAlpha) {
  const colours = Object.entries(INKS).map(([part, ink]) => [part, colourOf(ink)]);
  return { ...Object.fromEntries(colours), fillAlpha };
}

/** Read the palette of the current theme. */
export function readPalette() {
  const style = getComputedStyle(document.documentElement);
  const read = (/** @type {string} */ name) => style.getPropertyValue(`--${name}`).trim();
  return paletteOf(read, Number(read("fill-alpha")));
}

/** A line that is no lighter than this has a contrast of 3:1 with every light background. */
const MAX_LINE_LUMINANCE = 0.24;
/** A cache of `asLine`, which runs for every arrow. @type {Map<string, string>} */
const lineColours = new Map();

/** Darken a value's colour until a thin line is visible in both themes. @param {string} colour as #RRGGBB */
export function asLine(colour) {
  const known = lineColours.get(colour);
  if (known !== undefined) return known;
  let channels = [1, 3, 5].map((at) => Number.parseInt(colour.slice(at, at + 2), 16) / 255);
  while (luminance(channels) > MAX_LINE_LUMINANCE) channels = channels.map((channel) => channel * 0.98);
  const line = hexColour(channels);
  lineColours.set(colour, line);
  return line;
}

/** Return the relative luminance that WCAG 2 defines. @param {number[]} channels red, green and blue, from 0 to 1 */
function luminance(channels) {
  const [red, green, blue] = channels.map((one) => (one <= 0.04045 ? one / 12.92 : ((one + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** Format a colour as #RRGGBB. @param {number[]} channels red, green and blue, from 0 to 1 */
export function hexColour(channels) {
  const bytes = channels.map((channel) => Math.round(channel * 255));
  return `#${bytes.map((byte) => byte.toString(16).padStart(2, "0")).join("")}`.toUpperCase();
}
