// The Learn tab: a table of contents for the tour, the lessons and the broken variants.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { html } from "../vendor/lit-html/lit-html.js";
import { LESSONS, TOUR_KEY, placeIndex, stepsOf } from "../lessons/guides.js";
import { guided, placeOf } from "../state/learn.js";
import { openVariants } from "./list.js";
import { resultMark } from "./progress.js";
import { words } from "./words.js";

/** @param {App} app @param {Acts} acts */
export function learnPanel(app, acts) {
  const { page, guideId } = app.learn;
  const here = page === "tour" && guideId === TOUR_KEY ? placeOf(app) : null;
  const go = (/** @type {"tour" | "exhibit"} */ to, /** @type {string} */ id, /** @type {number} */ at) => () =>
    acts.update((now) => guided(now, to, id, at));
  return html`
    <div class="contents">
      <section aria-labelledby="contents-tour">
        <h3 id="contents-tour">${words.tourTitle}</h3>
        <p class="small muted">${words.tourIntro}</p>
        <ol class="plain contents-list">
          ${stepsOf("tour", TOUR_KEY).map(({ id }, index) => {
            const current = here?.stepNumber === index + 1;
            return html`<li>
              <button class="link ${current ? "current" : ""}" aria-current=${current ? "step" : "false"} @click=${go("tour", TOUR_KEY, placeIndex(index + 1))}>
                ${words.goToStep(index + 1, words.tour[id].title)}
              </button>
            </li>`;
          })}
        </ol>
      </section>
      <section aria-labelledby="contents-exhibits">
        <h3 id="contents-exhibits">${words.lessonsTitle}</h3>
        <p class="small muted">${words.lessonsIntro} <a href="questions.html">${words.commonQuestions}</a></p>
        <ol class="plain contents-list">
          ${LESSONS.map(({ id }) => {
            const current = page === "exhibit" && guideId === id;
            return html`<li>
              <button class="link ${current ? "current" : ""}" aria-current=${current ? "true" : "false"} data-lesson=${id} @click=${go("exhibit", id, 0)}>
                ${words.lessons[id].title}
              </button>
              ${resultMark(id)}
              <span class="small muted">${words.lessons[id].insight}</span>
            </li>`;
          })}
        </ol>
      </section>
      <section aria-labelledby="contents-variants">
        <h3 id="contents-variants">${words.variantsTitle}</h3>
        <p class="small muted">${words.variantsIntro}</p>
        <button aria-expanded=${page === "variants"} @click=${() => openVariants(acts)}>${words.openVariants}</button>
      </section>
    </div>
  `;
}
