// Keyboard shortcuts. Every pointer gesture has a keyboard equivalent.

/**
 * @typedef {"play" | "next" | "previous" | "nextPoint" | "previousPoint" | "first" | "last" | "fit" | "in" | "out" | "panLeft" | "panRight"
 *   | "future" | "causes" | "axis" | "help" | "close" | "message" | "now" | "split" | "propose" | "kill" | "find" | "details" | "fullScreen" | "why" | "nextKeyMoment" | "previousKeyMoment" | "nextEvent" | "previousEvent" | "slower" | "faster"} Command
 */

/** @type {Record<string, Command>} */
export const KEYS = {
  " ": "play",
  ArrowRight: "next",
  ArrowLeft: "previous",
  Home: "first",
  End: "last",
  f: "fullScreen",
  0: "fit",
  "+": "in",
  "=": "in",
  "-": "out",
  ",": "previousEvent",
  ".": "nextEvent",
  "<": "panLeft",
  ">": "panRight",
  h: "future",
  c: "causes",
  t: "axis",
  m: "message",
  g: "now",
  x: "split",
  p: "propose",
  k: "kill",
  "/": "find",
  "?": "help",
  d: "details",
  w: "why",
  "[": "slower",
  "]": "faster",
  Escape: "close",
};

/** The arrows step through captions. The stage has a caption for each key moment, and the details have one for each event. @type {Partial<Record<Command, Command>>} */
const ON_STAGE = { next: "nextKeyMoment", previous: "previousKeyMoment", nextPoint: "nextKeyMoment", previousPoint: "previousKeyMoment" };

/** These step by event in both views. @type {Partial<Record<Command, Command>>} */
const BY_EVENT = { nextEvent: "next", previousEvent: "previous" };

/** Return the command that carries out a key's command in the current view. @param {Command} command @param {boolean} staged whether the details are closed */
export function inView(command, staged) {
  return BY_EVENT[command] ?? (staged ? ON_STAGE[command] : undefined) ?? command;
}

/** Commands whose effect is visible only in the details, so they open the details. @type {Set<Command>} */
export const IN_DETAILS = new Set(["find", "causes", "axis", "in", "out", "future", "fit", "panLeft", "panRight"]);

/**
 * Return whether a key must not act as a shortcut. A key that types a character is easily pressed by accident, for example
 * by speech input, so it acts only while such shortcuts are on, and never from the header (WCAG 2.1.4).
 * @param {KeyboardEvent} event @param {boolean} areOn whether single-key shortcuts are on
 */
export function isSuppressed({ key, code, target }, areOn) {
  const typesCharacter = key.length === 1 || DIGIT.test(code);
  return typesCharacter && (!areOn || /** @type {HTMLElement} */ (target).closest("header.line") !== null);
}

/** Digits are matched by physical key, because some layouts need Shift to type them. */
const DIGIT = /^Digit([1-9])$/;

/** Keys that move a slider or change the selection of a list. */
const MOVES = new Set(["ArrowLeft", "ArrowRight", "ArrowUp", "ArrowDown", "Home", "End", "PageUp", "PageDown"]);

/**
 * Return whether the focused field handles a key itself. A text field takes every key. A slider or a
 * list takes only a few, so the page's shortcuts still work after it was clicked.
 * @param {HTMLElement} target @param {KeyboardEvent} event
 */
export function belongsTo(target, { key, shiftKey }) {
  const field = /** @type {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement | null} */ (target.closest("input, select, textarea"));
  switch (field?.type) {
    case undefined:
    case "checkbox":
      return false;
    case "range":
      return MOVES.has(key) && !shiftKey;
    case "radio":
      return key.startsWith("Arrow");
    case "select-one":
      // Typing the text of an option selects it.
      return MOVES.has(key) || key === " " || key === "Enter" || writes(/** @type {HTMLSelectElement} */ (field), key);
    default:
      return true;
  }
}

/** Return whether a key is a letter in one of a list's options. @param {HTMLSelectElement} list @param {string} key */
function writes(list, key) {
  return key.length === 1 && [...list.options].some((option) => option.text.toLowerCase().includes(key.toLowerCase()));
}

/**
 * Return the command for a key, or null if the focused element handles it.
 * @param {KeyboardEvent} event
 * @returns {Command | {node: number} | {mark: number} | null}
 */
export function commandOf(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return null;
  const target = /** @type {HTMLElement} */ (event.target);
  if (event.key !== "Escape" && belongsTo(target, event)) return null;
  if (event.key === " " && target.closest("button, a, summary, input:not([type=range])") !== null) return null;
  // In a tab list, the arrows move between tabs.
  if (/^Arrow/.test(event.key) && !event.shiftKey && target.closest("[role=tablist]") !== null) return null;
  if (event.shiftKey && event.key === "ArrowRight") return "nextPoint";
  if (event.shiftKey && event.key === "ArrowLeft") return "previousPoint";
  const digit = DIGIT.exec(event.code);
  if (event.shiftKey && digit !== null && !/^[1-9]$/.test(event.key)) return { mark: Number(digit[1]) };
  if (/^[1-9]$/.test(event.key)) return event.shiftKey ? { mark: Number(event.key) } : { node: Number(event.key) };
  return KEYS[event.key] ?? null;
}
