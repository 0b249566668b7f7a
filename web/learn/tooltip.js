// The tooltip that explains a glossary term. There is one, and it floats above the
// page, so it neither moves a caption nor is clipped by one.

/** @import {Entry} from "./glossary.js" */

import { prose } from "../utils/prose.js";
import { html, nothing, render } from "../vendor/lit-html/lit-html.js";
import { words } from "./words.js";

const MARGIN_PX = 8;

/** @type {{anchor: HTMLElement, text: string | null, tip: HTMLElement} | null} */
let open = null;
let frame = 0;

/** Return the event handlers of a marked term. @param {Entry} entry */
export function tooltipActs(entry) {
  return {
    show: (/** @type {Event} */ event) => show(/** @type {HTMLElement} */ (event.currentTarget), entry),
    leave,
    hide,
  };
}

/** @param {HTMLElement} anchor @param {Entry} entry */
function show(anchor, { term, meaning, paper = term }) {
  if (open?.anchor === anchor) return;
  hide();
  const tip = Object.assign(document.createElement("div"), { className: "term-tip", role: "tooltip" });
  const paperTerm = paper === term ? nothing : html`<p class="paper">${words.inThePaper(paper)}</p>`;
  render(html`<p><strong>${term}</strong> ${prose(meaning)}</p>${paperTerm}`, tip);
  tip.addEventListener("pointerleave", leave);
  (anchor.closest("main") ?? document.body).append(tip);
  open = { anchor, text: anchor.textContent, tip };
  window.addEventListener("keydown", closeOnEscape, true);
  window.addEventListener("pointerdown", closeOnPressOutside, true);
  follow();
}

function hide() {
  cancelAnimationFrame(frame);
  open?.tip.remove();
  open = null;
  window.removeEventListener("keydown", closeOnEscape, true);
  window.removeEventListener("pointerdown", closeOnPressOutside, true);
}

/** Keep the tooltip at its term, and close it when the caption changes. */
function follow() {
  if (open === null) return;
  const { anchor, text, tip } = open;
  if (!anchor.isConnected || anchor.textContent !== text) return hide();
  const term = anchor.getBoundingClientRect();
  const { width, height } = tip.getBoundingClientRect();
  const left = Math.max(Math.min(term.left, document.documentElement.clientWidth - width - MARGIN_PX), MARGIN_PX);
  const top = term.bottom + height + MARGIN_PX > innerHeight ? term.top - height : term.bottom;
  // Full screen zooms the page, and with it every length that is set here.
  const zoom = tip.currentCSSZoom ?? 1;
  tip.style.left = `${left / zoom}px`;
  tip.style.top = `${top / zoom}px`;
  frame = requestAnimationFrame(follow);
}

/** @param {EventTarget | null} target */
function isInside(target) {
  return open !== null && target instanceof Node && (open.anchor.contains(target) || open.tip.contains(target));
}

/**
 * Close when the mouse leaves both the term and the tooltip. Lifting a finger does not count.
 * @param {PointerEvent} event
 */
function leave(event) {
  if (event.pointerType !== "touch" && !isInside(event.relatedTarget)) hide();
}

/** @param {PointerEvent} event */
function closeOnPressOutside(event) {
  if (!isInside(event.target)) hide();
}

/** Escape closes only the tooltip, not the guide below it. @param {KeyboardEvent} event */
function closeOnEscape(event) {
  if (event.key !== "Escape") return;
  event.stopPropagation();
  hide();
}
