// Fits the column beside the ring to the screen. If the caption does not fit, the algorithm panel
// shrinks to the current rule. In full screen nobody can scroll, so the text shrinks as well.

/** The screen size that the full-screen styles are written for. */
const [WIDTH_PX, HEIGHT_PX] = [1920, 1080];
const TEXT_ZOOMS = [1, 0.92, 0.84, 0.76, 0.68, 0.6];

/** The caption and the window size for which the panel was last expanded. */
let fittedFor = "";

/** Call after each render. */
export function fitScreen() {
  const column = document.querySelector(".says");
  if (column === null) return;
  if (document.fullscreenElement === null) return fitPanel(column);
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

/** @param {Element} column */
function fits(column) {
  return [column, ...column.querySelectorAll(":scope > :is(.stage, .more)")].every((one) => one.scrollHeight <= one.clientHeight + 1);
}
