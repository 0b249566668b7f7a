// Keys and values in a form of bounded size, so that a long run does not keep its large values in memory.

/** @import {Value} from "../../log/types.d.ts" */

import { shortText, valueText } from "../../log/values.js";

const MAX_CHARS = 80;

/** Return a 53-bit hash of a text. @param {string} text */
export function hashOf(text) {
  let [low, high] = [0x811c9dc5, 0x9e3779b9];
  for (let index = 0; index < text.length; index += 1) {
    low = Math.imul(low ^ text.charCodeAt(index), 0x01000193);
    high = Math.imul(high ^ (high >>> 15) ^ text.charCodeAt(index), 0x85ebca6b);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

/**
 * Return a short text unchanged, and a long one as its beginning and a hash, which keeps different texts
 * different.
 * @param {Value} value
 */
export function compactText(value) {
  const text = valueText(value);
  return text.length <= MAX_CHARS
    ? text
    : `${shortText(text.slice(0, MAX_CHARS + 1), MAX_CHARS / 2)} #${hashOf(text).toString(36)}`;
}
