// Templates for HTML and SVG files. Values and names are untrusted, so every interpolation is escaped
// unless it is a Markup.

/** Text that needs no escaping. */
export class Markup {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }

  toString() {
    return this.text;
  }
}

/** @type {Record<string, string>} */
const ENTITIES = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "'": "&#39;" };
// Characters that XML 1.0 forbids: control characters, lone surrogates, U+FFFE and U+FFFF.
const UNWRITABLE = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g;

/** Replace the characters that XML cannot represent. @param {string} text */
export function xmlText(text) {
  return text.replace(UNWRITABLE, "\uFFFD");
}

/** @param {unknown} text @returns {string} */
export function escaped(text) {
  return xmlText(String(text)).replace(/[&<>"']/g, (one) => ENTITIES[one]);
}

/** @param {unknown} part @returns {string} */
function written(part) {
  if (part instanceof Markup) return part.text;
  if (Array.isArray(part)) return part.map(written).join("");
  return part === null || part === undefined || part === false ? "" : escaped(part);
}

/** @param {TemplateStringsArray} texts @param {...unknown} parts @returns {Markup} */
export function markup(texts, ...parts) {
  return new Markup(texts.reduce((all, text, index) => all + written(parts[index - 1]) + text));
}
