// Gives each proposed value a colour from the Okabe-Ito palette and a letter, so that colour is
// never the only way to tell values apart. The colour is a hash of the text, so a value looks the
// same in every run. If two values of a run hash to the same colour, the later one gets the next
// free colour.

/** @import {Value} from "./types.d.ts" */

import { isOfKind, valueKey } from "./lines.js";
import { words } from "../words.js";

/** @typedef {{index: number, colour: string, letter: string, text: string}} ValueStyle */
/** @typedef {Map<string, ValueStyle>} ValueStyles */

/** The Okabe-Ito colours on which black text is readable, in both themes. */
export const VALUE_COLOURS = ["#E69F00", "#56B4E9", "#CC79A7", "#F0E442", "#009E73", "#D55E00"];
/** The name of a Multi-Paxos batch is shortened when it is made, and fits in this many characters. */
export const MAX_BATCH_CHARS = 52;
/** Stop searching for an unused letter once this many labels are taken. */
const LETTERS = 200;

/** This hash seed gives distinct colours to the scenarios' values: apple, pear, cherry, lemon, plum and kiwi. */
const HASH_START = 146626;

/**
 * Return a value's preferred colour, which is the same in every run.
 * @param {string} text @returns {number} an index into `VALUE_COLOURS`
 */
function colourOf(text) {
  let hash = HASH_START;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return ((hash ^ (hash >>> 15)) >>> 0) % VALUE_COLOURS.length;
}

/** Assigns a colour and a letter to each value of a run. In a conflict, the value that appeared first wins. */
export class ValueColours {
  /** @param {(text: string) => string} [hashedPart] returns the part of a value's text that determines its colour */
  constructor(hashedPart = (text) => text) {
    this.hashedPart = hashedPart;
    /** @type {ValueStyles} */
    this.styles = new Map();
    this.letters = new Set();
    /** @type {Set<number>} the colours that are taken */
    this.taken = new Set();
    this.count = 0;
  }

  /**
   * Assign styles to the values that are new since the last call.
   * @param {Value[]} values all values so far, without duplicates
   */
  add(values) {
    for (; this.count < values.length; this.count += 1) this.assign(values[this.count]);
  }

  /** Give a value its style, unless it has one. @param {Value} value */
  assign(value) {
      if (this.styles.has(valueKey(value))) return;
      const text = valueText(value);
      const free =
        this.letters.size >= LETTERS
          ? undefined
          : [...text.toLowerCase()].find((letter) => /[a-z0-9]/.test(letter) && !this.letters.has(letter));
      const letter = free ?? String((this.styles.size + 1) % 100);
      this.letters.add(letter);
      const index = this.#freeFrom(colourOf(this.hashedPart(text)));
      this.styles.set(valueKey(value), { index, colour: VALUE_COLOURS[index], letter, text });
  }

  /** Take the preferred colour or the next free one. If all are taken, share the preferred one. @param {number} wanted */
  #freeFrom(wanted) {
    const all = VALUE_COLOURS.map((_, step) => (wanted + step) % VALUE_COLOURS.length);
    const index = all.find((one) => !this.taken.has(one)) ?? wanted;
    this.taken.add(index);
    return index;
  }
}

/** Return the values that the nodes held before a live run. @param {any} before @returns {Value[]} */
export function earlierValues(before) {
  return Object.values(before?.nodes ?? {})
    .flatMap((held) => [held?.learned?.value, held?.accepted?.value])
    .filter((value) => isOfKind("value", value));
}

/** @param {ValueStyles} styles @param {Value} value @returns {ValueStyle} */
export function styleOf(styles, value) {
  const known = styles.get(valueKey(value));
  if (known !== undefined) return known;
  const index = colourOf(valueText(value));
  return { index, colour: VALUE_COLOURS[index], letter: "?", text: valueText(value) };
}

/** @param {Value} value */
export function valueText(value) {
  return typeof value === "string" ? value : words.longValue(value.bytes, value.sha256);
}

/**
 * Return a value's text, truncated to `most` characters.
 * @param {Value} value @param {number} [most]
 */
export function shortText(value, most = 16) {
  const letters = [...valueText(value)];
  return letters.length <= most ? letters.join("") : `${letters.slice(0, most - 1).join("")}…`;
}
