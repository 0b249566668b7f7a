// Shows the student's progress, and opens the next part of the course.

/** @import {Acts} from "../state/actions.js" */

import { TOUR_KEY } from "../lessons/guides.js";
import { guided, writing } from "../state/learn.js";
import { hasProgress, placeToContinue, resetProgress, resultOf } from "../state/progress.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { openVariants } from "./list.js";
import { words } from "./words.js";

/** A place in a guide, or null for "Fix the bug". @typedef {ReturnType<typeof placeToContinue>} Part */

/** @param {Part} part */
export function partTitle(part) {
  if (part === null) return words.repairStart;
  if (part.page === "write") return words.write.title;
  return part.page === "tour" ? words.tourTitle : words.lessons[part.id].title;
}

/** @param {Acts} acts @param {Part} part */
export function openPart(acts, part) {
  if (part === null) return openVariants(acts, true);
  const { page, id, place } = part;
  acts.update((now) => (page === "write" ? writing(now) : guided(now, page, id, place)));
}

/** @param {string} id as for `resultOf` */
export function resultMark(id) {
  const result = resultOf(id);
  if (result === undefined) return nothing;
  return html`<span class="small ${result === "solved" ? "good" : "muted"}" data-result=${result}>${words.results[result]}</span>`;
}

/** The buttons that continue the course and reset it. @param {Acts} acts */
export function progressRow(acts) {
  const next = placeToContinue();
  const reset = () => {
    resetProgress(acts);
    document.getElementById("continue")?.focus();
  };
  const resetMenu = html`<details>
    <summary>${words.resetProgress}</summary>
    <button data-action="reset-progress" @click=${reset}>${words.confirmReset}</button>
  </details>`;
  return html`<div class="row course-progress">
    <button id="continue" class="primary" @click=${() => openPart(acts, next)}>
      ${hasProgress() ? words.continueAt(partTitle(next)) : words.startCourse} →
    </button>
    ${resultOf(TOUR_KEY) ? html`<span class="small">${words.tourTitle}: ${resultMark(TOUR_KEY)}</span>` : nothing}
    ${hasProgress() ? resetMenu : nothing}
  </div>`;
}
