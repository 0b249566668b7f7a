// Fits the column beside the ring to the screen. If the caption does not fit, the algorithm panel
// shrinks to the current rule. In full screen nobody can scroll, so the text shrinks as well.

/** The screen size that the full-screen styles are written for. */
const [WIDTH_PX, HEIGHT_PX] = [1920, 1080];
const TEXT_ZOOMS = [1, 0.92, 0.84, 0.76, 0.68, 0.6];

/** multi/multi.css has the row heights of the grid for each density up to this one. */
const MAX_DENSITY = 3;

/** The caption and the window size for which the panel was last expanded. */
let fittedFor = "";

/** Call after each render. */
export function fitScreen() {
  const column = document.querySelector(".says");
  if (column === null) return;
  if (document.fullscreenElement === null) return column.querySelector(".slot-grid") === null ? fitPanel(column) : fitGrid(column);
  column.setAttribute("data-density", "1");
  const { style } = document.documentElement;
  style.setProperty("--screen-zoom", String(Math.min(innerWidth / WIDTH_PX, innerHeight / HEIGHT_PX)));
  for (const zoom of TEXT_ZOOMS) {
    style.setProperty("--says-zoom", String(zoom));
    for (const compact of [false, true]) {
      column.toggleAttribute("data-compact", compact);
      if (fits(column)) return;
    }
  }
}

/** The panel expands again only for a new caption or size, so that it does not flicker during playback. @param {Element} column */
function fitPanel(column) {
  if (column.querySelector(".algorithm.open") === null) return;
  const key = [innerWidth, innerHeight, document.fonts.status, ...[...column.querySelectorAll(":scope > :not(.algorithm, dialog)")].map((one) => one.textContent)].join();
  // A first-time visitor should read the welcome, not five rules.
  if (key !== fittedFor) column.toggleAttribute("data-compact", column.querySelector(".welcome") !== null);
  fittedFor = key;
  if (!fits(column)) column.setAttribute("data-compact", "");
}

/**
 * Make room for the grid of a Multi-Paxos run: first the panel shrinks, and then the grid's rows.
 * The rows do not grow again from caption to caption, so that the grid stays still during playback.
 * @param {Element} column
 */
function fitGrid(column) {
  const text = (/** @type {string} */ selector) => column.querySelector(selector)?.textContent?.trim() ?? "";
  const shapes = [".algorithm.open", ".deep .says", ".go[hidden]"].map((selector) => document.querySelector(selector) === null);
  const key = [innerWidth, innerHeight, document.fonts.status, column.querySelectorAll(".slot-grid tr").length, text(":scope > .stage"), text(".more") === "", ...shapes].join();
  if (key !== fittedFor || !column.hasAttribute("data-density")) {
    column.removeAttribute("data-compact");
    column.setAttribute("data-density", "0");
  }
  fittedFor = key;
  if (!fits(column)) column.setAttribute("data-compact", "");
  for (let density = Number(column.getAttribute("data-density")) + 1; density <= MAX_DENSITY && !fits(column); density += 1) column.setAttribute("data-density", String(density));
}

/** @param {Element} column */
function fits(column) {
  return [column, ...column.querySelectorAll(":scope > :is(.stage, .more)")].every((one) => one.scrollHeight <= one.clientHeight + 1);
}
