// Exports the ring as an SVG or PNG file. It copies the SVG element on the stage together with its
// computed styles, so the file matches the screen however the ring is drawn.

import { get } from "../log/loader.js";
import { ShareError } from "../utils/pace.js";
import { xmlText } from "./markup.js";
import { shareWords as words } from "./words.js";

const SVG = "http://www.w3.org/2000/svg";
const FONT = "vendor/inter/inter-latin.woff2";
const MARGIN_PX = 16;
/** The PNG is at least this large on its longer side, so that an export from a phone still suits a slide. */
const MIN_PNG_PX = 1600;

/** Styles that a child inherits. They are written only where they differ from the parent's. */
const INHERITED = [
  "color",
  "fill",
  "fill-opacity",
  "fill-rule",
  "stroke",
  "stroke-width",
  "stroke-opacity",
  "stroke-dasharray",
  "stroke-dashoffset",
  "stroke-linecap",
  "stroke-linejoin",
  "paint-order",
  "marker-start",
  "marker-mid",
  "marker-end",
  "font-family",
  "font-size",
  "font-style",
  "font-weight",
  "font-variant-numeric",
  "letter-spacing",
  "text-anchor",
  "visibility",
];
/** Styles that are not inherited, with their defaults. They are written only where they differ from these. */
const OWN = {
  // WebKit does not inherit the baseline.
  "dominant-baseline": "auto",
  opacity: "1",
  filter: "none",
  "clip-path": "none",
  mask: "none",
  "mix-blend-mode": "normal",
  "text-decoration-line": "none",
  "vector-effect": "none",
  "stop-color": "rgb(0, 0, 0)",
  "stop-opacity": "1",
};
/** Attributes that matter only in the web UI. */
const INTERACTIVE = /^(?:class|style|role|tabindex|aria-.*|data-.*)$/;

/** @typedef {{text: string, width: number, height: number}} Picture */

/** @param {string} title @returns {Promise<string>} a self-contained SVG file */
export async function ringSvg(title) {
  return (await picture(title)).text;
}

/** @param {string} title @returns {Promise<Blob>} a PNG file with at least twice the ring's size on the screen */
export async function ringPng(title) {
  const { text, width, height } = await picture(title);
  const image = new Image();
  image.src = await dataUrl(new Blob([text], { type: "image/svg+xml" }));
  await image.decode();
  const scale = Math.max(2, Math.ceil(MIN_PNG_PX / Math.max(width, height)));
  const canvas = Object.assign(document.createElement("canvas"), { width: width * scale, height: height * scale });
  canvas.getContext("2d")?.drawImage(image, 0, 0, canvas.width, canvas.height);
  return new Promise((done, fail) =>
    canvas.toBlob((blob) => (blob === null ? fail(new ShareError(words.noPicture)) : done(blob)), "image/png"),
  );
}

/** @param {string} title @returns {Promise<Picture>} */
async function picture(title) {
  const ring = document.getElementById("ring");
  if (!(ring instanceof SVGSVGElement) || ring.childElementCount === 0) throw new ShareError(words.noRing);
  // Copy before the first await, because playback keeps changing the ring.
  const { x, y, width, height } = boundsOf(ring);
  const file = document.createElementNS(SVG, "svg");
  setAttributes(file, { viewBox: `${x} ${y} ${width} ${height}`, width, height, role: "img" });
  const style = document.createElementNS(SVG, "style");
  const background = document.createElementNS(SVG, "rect");
  setAttributes(background, { x, y, width, height, fill: getComputedStyle(document.body).backgroundColor });
  file.append(
    Object.assign(document.createElementNS(SVG, "title"), { textContent: xmlText(title) }),
    style,
    background,
  );
  const rootStyle = getComputedStyle(ring);
  writeStyles(file, rootStyle, null);
  copyChildren(ring, file, rootStyle);
  style.textContent = `@font-face{font-family:Inter;font-weight:100 900;src:url(${await fontUrl()})}`;
  return {
    text: `<?xml version="1.0" encoding="UTF-8"?>\n${new XMLSerializer().serializeToString(file)}\n`,
    width,
    height,
  };
}

/** Return the ring's area, including labels that reach beyond it, with a margin. @param {SVGSVGElement} ring */
function boundsOf(ring) {
  const [view, drawn] = [ring.viewBox.baseVal, ring.getBBox()];
  const [x, y] = [Math.min(view.x, drawn.x), Math.min(view.y, drawn.y)].map(
    (edge) => Math.floor(Math.max(edge, -MARGIN_PX * 2)) - MARGIN_PX,
  );
  // The line of a partition may reach far beyond the view, so limit how much the picture grows.
  const end = (/** @type {number} */ viewEnd, /** @type {number} */ drawnEnd) =>
    Math.ceil(Math.min(Math.max(viewEnd, drawnEnd), viewEnd + MARGIN_PX * 2)) + MARGIN_PX;
  return {
    x,
    y,
    width: end(view.x + view.width, drawn.x + drawn.width) - x,
    height: end(view.y + view.height, drawn.y + drawn.height) - y,
  };
}

/**
 * Copy the visible elements and the text, without lit-html's comments.
 * @param {Element} from @param {Element} to @param {CSSStyleDeclaration} parentStyle
 */
function copyChildren(from, to, parentStyle) {
  for (const child of from.childNodes) {
    if (child instanceof Text) to.append(xmlText(child.data));
    if (!(child instanceof SVGElement)) continue;
    const style = getComputedStyle(child);
    if (style.display === "none" && child instanceof SVGGraphicsElement && child.localName !== "defs") continue;
    const copy = document.createElementNS(SVG, child.localName);
    for (const { name, value } of child.attributes)
      if (!INTERACTIVE.test(name)) copy.setAttribute(name, xmlText(value));
    writeStyles(copy, style, parentStyle);
    copyChildren(child, copy, style);
    to.append(copy);
  }
}

/**
 * Write styles as presentation attributes, which slide and drawing programs support better than CSS.
 * @param {Element} copy @param {CSSStyleDeclaration} style @param {CSSStyleDeclaration | null} parentStyle
 */
function writeStyles(copy, style, parentStyle) {
  const write = (/** @type {string} */ name, /** @type {string | undefined} */ implied) => {
    const value = style.getPropertyValue(name);
    if (value === "" || value === implied) copy.removeAttribute(name);
    else copy.setAttribute(name, portable(value));
  };
  for (const name of INHERITED) write(name, parentStyle?.getPropertyValue(name));
  for (const [name, initial] of Object.entries(OWN)) write(name, initial);
}

/**
 * Make references local to the file, and turn the result of color-mix() into the older rgba().
 * @param {string} value
 */
function portable(value) {
  return value
    .replace(/url\("[^"#]*(#[^"]+)"\)/g, "url($1)")
    .replace(
      /color\(srgb (\S+) (\S+) ([^\s)]+)(?: \/ ([^)]+))?\)/g,
      (_, red, green, blue, alpha = "1") =>
        `rgba(${[red, green, blue].map((part) => Math.round(part * 255))},${alpha})`,
    );
}

/** @param {Element} element @param {Record<string, string | number>} attributes */
function setAttributes(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
}

async function fontUrl() {
  const response = await get(FONT).catch(() => null);
  if (response === null) throw new ShareError(words.noFont);
  return dataUrl(new Blob([await response.arrayBuffer()], { type: "font/woff2" }));
}

/** @param {Blob} blob @returns {Promise<string>} */
function dataUrl(blob) {
  return new Promise((done, fail) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result));
    reader.onerror = () => fail(reader.error);
    reader.readAsDataURL(blob);
  });
}
