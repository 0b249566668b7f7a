// Moves the keyboard focus through a guide: to its headline when it opens, and to the next thing
// to do when the focused control has done its job.

import { isFocusFree } from "../utils/focus.js";

/** Where the focus goes, in order of preference: an open question, the challenge, the way on. */
const TASKS = ['.question:has([aria-disabled="false"])', '[data-learn="sandbox"]', ".next"];

/** The guide and its screen at the last render. */
let last = { name: "", screen: "" };

/** Call after each render. */
export function moveFocus() {
  const guide = document.querySelector(".guide");
  const place = guide?.getAttribute("data-place") ?? "";
  const task = TASKS.map((selector) => guide?.querySelector(selector)).find(Boolean);
  const [page, id] = place.split("/");
  const before = last;
  last = { name: guide?.hasAttribute("data-tour") ? page : id, screen: `${place} ${task?.tagName}` };
  if (guide === null || last.screen === before.screen) return;
  const isDone = isFocusFree() || document.activeElement?.matches(":disabled, .question, .guess");
  const target = last.name !== before.name ? guide.querySelector("#guide-title") : isDone ? task : null;
  if (target instanceof HTMLElement) target.focus({ preventScroll: true });
}
