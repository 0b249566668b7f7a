// Reads the checker's explanations (why.json), which are untrusted, into a map by event position.

/** @import {Names} from "./names.js" */

/**
 * @typedef {object} Why
 * @property {string} kind
 * @property {string | null} rule
 * @property {string} sentence
 * @property {string[]} events the IDs of the events cited as evidence
 * @property {boolean} ok false if a rule is violated
 */

/**
 * @param {any} raw why.json's content, or null @param {Pick<Names, "get">} names
 * @returns {Map<number, Why[]>}
 */
export function readWhys(raw, names) {
  /** @type {Map<number, Why[]>} */
  const whys = new Map();
  for (const entry of Array.isArray(raw?.whys) ? raw.whys : []) {
    if (typeof entry?.line !== "string" || typeof entry.sentence !== "string") continue;
    const why = {
      kind: String(entry.kind ?? ""),
      rule: typeof entry.rule === "string" ? entry.rule : null,
      sentence: entry.sentence,
      events: texts(entry.events),
      ok: entry.ok !== false,
    };
    // The other events of a broadcast share the explanation.
    for (const name of [entry.line, ...texts(entry.also)]) {
      const at = names.get(name);
      if (at >= 0) whys.set(at, [...(whys.get(at) ?? []), why]);
    }
  }
  return whys;
}

/** @param {any} value @returns {string[]} */
function texts(value) {
  return Array.isArray(value) ? value.filter((one) => typeof one === "string") : [];
}
