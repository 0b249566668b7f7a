// The list of lessons. Links and the keys of answers call a lesson an "exhibit".

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { html } from "../vendor/lit-html/lit-html.js";
import { SINGLE_LESSONS } from "../lessons/single_lessons.js";
import { MULTI_LESSONS } from "../lessons/multi_lessons.js";
import { guided, left, writing } from "../state/learn.js";
import { WRITE_KEY } from "../state/progress.js";
import { examStep, liveStep, repairStep } from "./next_steps.js";
import { progressRow, resultMark } from "./progress.js";
import { words } from "./words.js";

/** @param {App} app @param {Acts} acts */
export function lessonList(app, acts) {
  return html`
    <section class="stage gallery lessons" aria-labelledby="guide-title">
      <div class="guide-head">
        <h2 id="guide-title" tabindex="-1"><span class="guide-name">${words.lessonsTitle}</span></h2>
        <span class="spacer"></span>
        <a href="questions.html">${words.commonQuestions}</a>
        <button class="guide-close" @click=${() => acts.update(left)}>${words.leave}</button>
      </div>
      <p class="muted">${words.lessonsIntro}</p>
      ${progressRow(acts)}
      <h3>${words.singleLessons}</h3>
      <ol class="plain gallery-cards lesson-list">
        ${SINGLE_LESSONS.map(({ id }, index) => card(acts, id, index + 1))}
        <li>
          <button class="run lesson" data-learn="write" @click=${() => acts.update((now) => writing(now))}>
            <span class="lesson-number" aria-hidden="true">✎</span>
            <strong>${words.write.title}</strong>
            <span>${words.write.insight}</span>
            ${resultMark(WRITE_KEY)}
          </button>
        </li>
      </ol>
      <h3>${words.multiLessons}</h3>
      <ol class="plain gallery-cards lesson-list" start=${SINGLE_LESSONS.length + 1}>
        ${MULTI_LESSONS.map(({ id }, index) => card(acts, id, SINGLE_LESSONS.length + index + 1))}
      </ol>
      <h3>${words.afterLessons}</h3>
      ${examStep()} ${repairStep(app)} ${liveStep()}
    </section>
  `;
}

/** @param {Acts} acts @param {string} id @param {number} number */
function card(acts, id, number) {
  const { title, insight } = words.lessons[id];
  const open = () => acts.update((now) => guided(now, "exhibit", id, 0));
  return html`<li>
    <button class="run lesson" data-lesson=${id} @click=${open}>
      <span class="lesson-number" aria-hidden="true">${number}</span>
      <strong>${title}</strong>
      <span>${insight}</span>
      ${resultMark(id)}
    </button>
  </li>`;
}
