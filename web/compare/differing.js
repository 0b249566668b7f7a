// Finds the fields that differ between two events with the same description, because a description omits some
// fields. Pure functions.

/** @import {Line} from "../log/types.d.ts" */

import { equal } from "../log/lines.js";
import { asideOf } from "./align.js";
import { compareWords as words } from "./words.js";

/** @typedef {{name: string, a: string, b: string}} Difference a field, and its value in each run */

/** Longer values are truncated, so that they do not hide the rest of the sentence. */
const MOST_LETTERS = 80;

/**
 * List the differences between two events, apart from ignored fields: their own fields first, then the node's
 * state after and before the event.
 * @param {Line} a @param {Line} b @param {import("./align.js").By} by @param {boolean} exact
 * @returns {Difference[]}
 */
export function differing(a, b, by, exact) {
  const isAside = exact ? () => false : asideOf(by);
  const own = namesOf(a, b).filter((name) => name !== "before" && name !== "after" && !isAside(name, a[name] ?? b[name]) && !equal(a[name], b[name]));
  return [...own.map((name) => ({ name, a: shown(a[name]), b: shown(b[name]) })), ...inMemory(a, b, "after"), ...inMemory(a, b, "before")];
}

/** @param {Line} a @param {Line} b @param {"before" | "after"} when @returns {Difference[]} */
function inMemory(a, b, when) {
  const [one, other] = [a[when] ?? {}, b[when] ?? {}];
  return namesOf(one, other).flatMap((role) =>
    namesOf(one[role] ?? {}, other[role] ?? {})
      .map((field) => ({ name: words.inMemory[when](words.memory[`${role}.${field}`] ?? `${role}.${field}`), a: one[role]?.[field], b: other[role]?.[field] }))
      .filter((found) => !equal(found.a, found.b))
      .map((found) => ({ ...found, a: shown(found.a), b: shown(found.b) })),
  );
}

/** List the field names of both objects, in order. @param {object} a @param {object} b */
function namesOf(a, b) {
  return [...new Set([...Object.keys(a), ...Object.keys(b)])];
}

/** @param {any} field @returns {string} */
function shown(field) {
  if (field === null || field === undefined) return words.nothing;
  if (typeof field === "string") return cut(field);
  if (typeof field.value === "string" && typeof field.ballot === "string") return cut(words.chosenAt(field.value, field.ballot));
  return cut(JSON.stringify(field));
}

/** @param {string} text */
function cut(text) {
  return text.length > MOST_LETTERS ? `${text.slice(0, MOST_LETTERS)}…` : text;
}
