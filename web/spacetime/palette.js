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

/** A thin yellow line is invisible on white, so use a darker yellow. @param {string} colour a value's */
export const asLine = (colour) => (colour === "#F0E442" ? "#BFB000" : colour);
