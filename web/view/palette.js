// The inks and the typeface of the canvas, as style.css has them. Colour is the values' own.

/** Which of the page's inks each part of a drawing takes where it carries no value. */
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

/** A picture that is opened where Inter is not falls back on the others. */
export const FACE = "Inter, system-ui, sans-serif";

/** @param {(ink: string) => string} colourOf @param {number} fillAlpha @returns {Palette} */
export function paletteOf(colourOf, fillAlpha) {
  const colours = Object.entries(INKS).map(([part, ink]) => [part, colourOf(ink)]);
  return { ...Object.fromEntries(colours), fillAlpha };
}

/** The palette of the theme in force. */
export function readPalette() {
  const style = getComputedStyle(document.documentElement);
  const read = (/** @type {string} */ name) => style.getPropertyValue(`--${name}`).trim();
  return paletteOf(read, Number(read("fill-alpha")));
}

/** A thin line of yellow cannot be seen on white: it takes a deeper one. @param {string} colour a value's */
export const asLine = (colour) => (colour === "#F0E442" ? "#BFB000" : colour);
