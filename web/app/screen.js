// Fits the column beside the ring to the screen. The text has first claim on it, and the algorithm's
// rules scroll in the space that is left. In full screen nobody can scroll, so the panel shows only
// the current rule, and the text shrinks as well.

import { limitHeight, mainRule, scrollToMainRule, showsVariant } from "../algorithm/scroll.js";

/** The screen size that the full-screen styles are written for. */
const [WIDTH_PX, HEIGHT_PX] = [1920, 1080];
const TEXT_ZOOMS = [1, 0.92, 0.84, 0.76, 0.68, 0.6];

/** multi/multi.css has the row heights of the grid for each density up to this one. */
const MAX_DENSITY = 3;
/** The rules keep about three lines, however long the text is. */
const MIN_RULES_PX = 64;
/** Other rows of the column may take some of the freed space, so one cut is not always enough. */
const MAX_CUTS = 4;

/** The text and the size for which the column was last fitted. */
let fittedFor = "";
/** The layout for which the grid's density was last reset. */
let gridFittedFor = "";

/** Call after each render. */
export function fitScreen() {
  const column = document.querySelector(".says");
  if (column === null) return;
  const rules = /** @type {HTMLElement | null} */ (column.querySelector(".algorithm-rules"));
  if (document.fullscreenElement !== null) return fitFullScreen(column, rules);
  column.removeAttribute("data-compact");
  const key = [column.clientWidth, column.clientHeight, document.fonts.status, column.textContent].join();
  if (key !== fittedFor || overflowPx(column) > 0) fitWindow(column, rules);
  fittedFor = key;
}

/** @param {Element} column @param {HTMLElement | null} rules */
function fitFullScreen(column, rules) {
  fittedFor = "";
  if (rules !== null) limitHeight(rules, null);
  column.setAttribute("data-density", "1");
  const { style } = document.documentElement;
  style.setProperty("--screen-zoom", String(Math.min(innerWidth / WIDTH_PX, innerHeight / HEIGHT_PX)));
  for (const zoom of TEXT_ZOOMS) {
    style.setProperty("--says-zoom", String(zoom));
    for (const compact of [false, true]) {
      column.toggleAttribute("data-compact", compact);
      if (overflowPx(column) === 0) return;
    }
  }
}

/** @param {Element} column @param {HTMLElement | null} rules */
function fitWindow(column, rules) {
  const hasGrid = column.querySelector(".slot-grid") !== null;
  if (rules === null) return hasGrid ? fitGrid(column) : undefined;
  const { scrollTop } = rules;
  const mainRulePx = Math.max(mainRule(rules)?.offsetHeight ?? 0, MIN_RULES_PX);
  // The page of a broken variant is made to scroll, so it leaves more room.
  const minPx = showsVariant() ? Math.min(mainRulePx, column.clientHeight / 4) : MIN_RULES_PX;
  if (hasGrid) {
    // The grid's rows make room for the current rule, but not for the others.
    limitHeight(rules, mainRulePx);
    fitGrid(column);
  }
  limitHeight(rules, null);
  for (let cut = 0; cut < MAX_CUTS && overflowPx(column) > 0; cut += 1) {
    limitHeight(rules, Math.max(rules.clientHeight - overflowPx(column), minPx));
  }
  rules.scrollTop = scrollTop;
  scrollToMainRule(rules);
}

/**
 * Shrink the rows of a Multi-Paxos run's grid until the column fits.
 * The rows do not grow again from caption to caption, so that the grid stays still during playback.
 * @param {Element} column
 */
function fitGrid(column) {
  const text = (/** @type {string} */ selector) => column.querySelector(selector)?.textContent?.trim() ?? "";
  const shapes = [".algorithm.open", ".deep .says", ".go[hidden]"].map(
    (selector) => document.querySelector(selector) === null,
  );
  const key = [
    innerWidth,
    innerHeight,
    document.fonts.status,
    column.querySelectorAll(".slot-grid tr").length,
    text(":scope > .stage"),
    text(".more") === "",
    ...shapes,
  ].join();
  if (key !== gridFittedFor || !column.hasAttribute("data-density")) column.setAttribute("data-density", "0");
  gridFittedFor = key;
  const next = Number(column.getAttribute("data-density")) + 1;
  for (let density = next; density <= MAX_DENSITY && overflowPx(column) > 0; density += 1) {
    column.setAttribute("data-density", String(density));
  }
}

/** Return the height that the column lacks. One pixel is only a rounding error. @param {Element} column */
function overflowPx(column) {
  return [column, ...column.querySelectorAll(":scope > :is(.stage, .more)")]
    .map((one) => one.scrollHeight - one.clientHeight)
    .reduce((sum, px) => sum + (px > 1 ? px : 0), 0);
}
