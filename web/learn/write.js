// "Write Paxos": five exercises, and a last screen that downloads them as one file.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { getJson, savesData } from "../log/loader.js";
import { sentenceOf } from "../state/actions.js";
import { checkChanged, learned, left, writing } from "../state/learn.js";
import { exerciseId, recordResult, solutionOf } from "../state/progress.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { brokenRule, failedCall } from "./failed_call.js";
import { loadError } from "./list.js";
import { asSentence } from "./variants.js";
import { words } from "./words.js";
import { scrollToPart, workbench } from "./workbench.js";
import { atFaultButton } from "./write_at_fault.js";
import { checkOf } from "./write_check.js";
import { solutions } from "./write_drafts.js";
import { filePage } from "./write_file.js";
import { showRunButton } from "./write_run.js";
import { runMineButton } from "./write_sandbox.js";

/**
 * @typedef {object} Exercise see paxos/grading/exercises/texts.py
 * @property {string} name
 * @property {string} title
 * @property {import("../state/algorithm.js").Rule} rule
 * @property {[string, string][]} reference
 * @property {string} example
 * @property {string} hint
 * @property {string} starter
 * @property {string} solution
 */
/** @typedef {{file: string, template: string, rules: Record<string, string>, exercises: Exercise[]}} Course the content of exercises.json */

const texts = words.write;
let isLoading = false;
let hasStartedPython = false;

/** Load the exercises and start Python, if that is still to do. Call this after each render. @param {App} app @param {Acts} acts */
export function prepareExercises({ learn }, acts) {
  if (learn.course !== null && learn.exercise === 0) {
    const { exercises } = learn.course;
    const index = exercises.findIndex(({ name }) => solutionOf(name) === null);
    acts.update((now) => writing(now, (index < 0 ? exercises.length : index) + 1));
  }
  loadCourse(learn, acts);
  if (hasStartedPython || savesData()) return;
  hasStartedPython = true;
  // Any request starts Python, which is then ready for the first Run. If it fails, Run says why.
  acts
    .engine()
    .then((engine) => engine.variants())
    .catch(() => {});
}

/** Load the exercises and the printed rules, if that is still to do. @param {App["learn"]} learn @param {Acts} acts */
export function loadCourse(learn, acts) {
  if (learn.course !== null || learn.trouble !== null || isLoading) return;
  isLoading = true;
  getJson("exercises.json")
    .then(
      (course) => ({ course }),
      (error) => ({ trouble: sentenceOf(error) }),
    )
    .then((part) => {
      isLoading = false;
      acts.update((now) => learned(now, part));
    });
}

/** @param {App} app @param {Acts} acts */
export function writePage(app, acts) {
  const { course, exercise: number } = app.learn;
  const exercise = course?.exercises[number - 1];
  const isReady = course !== null && number > 0;
  const title = !isReady ? texts.title : exercise ? texts.heading(number, exercise.title) : texts.lastTitle;
  return html`
    <section class="card stage write" aria-labelledby="guide-title" data-exercise=${exercise?.name ?? nothing}>
      <div class="guide-head">
        <h2 id="guide-title" tabindex="-1"><span class="guide-name">${title}</span></h2>
        <span class="spacer"></span>
        ${isReady ? steps(acts, course, number) : nothing}
        <button class="guide-close" aria-label=${words.leave} title=${words.leaveTitle} @click=${() => acts.update(left)}>✕</button>
      </div>
      ${loadError(app, acts)}
      ${!isReady ? nothing : exercise ? exercisePage(app, acts, course, exercise) : filePage(app, acts, course, (other) => openExercise(acts, other))}
    </section>
  `;
}

/** @param {Acts} acts @param {number} number */
function openExercise(acts, number) {
  acts.update((now) => writing(now, number));
  scrollTo({ top: 0 });
  document.getElementById("guide-title")?.focus();
}

/** @param {Acts} acts @param {Course} course @param {number} current */
function steps(acts, { exercises }, current) {
  const button = (/** @type {number} */ number, /** @type {string} */ text, /** @type {string} */ title) =>
    html`<button aria-current=${number === current ? "step" : "false"} aria-label=${title} title=${title}
      @click=${() => openExercise(acts, number)}>${text}</button>`;
  return html`<nav class="row write-steps" aria-label=${texts.title}>
    ${exercises.map(({ name, title }, index) => {
      const text = `${index + 1}${solutionOf(name) === null ? "" : " ✓"}`;
      return button(index + 1, text, `${text} ${title}`);
    })}
    ${button(exercises.length + 1, texts.lastTitle, texts.lastTitle)}
  </nav>`;
}

/** @param {App} app @param {Acts} acts @param {Course} course @param {Exercise} exercise */
function exercisePage(app, acts, course, exercise) {
  const { answer, helpCount } = app.learn.repair;
  const { name, rule, reference, example, hint, solution } = exercise;
  /** @type {import("./workbench.js").Task} */
  const task = {
    key: name,
    starter: exercise.starter,
    solution,
    label: texts.editor,
    unavailable: texts.needsPyodide,
    check: checkOf(course, exercise),
  };
  const more = () => {
    const next = (helpCount + 1) % texts.more.length;
    if (next > 1 && solutionOf(name) === null) recordResult(exerciseId(name), "shown");
    acts.update((now) => checkChanged(now, { helpCount: next }));
    if (next > 0) scrollToPart("[data-help]:last-child");
  };
  const help = html`
    ${brokenRule(course, rule, [answer?.call?.clause, answer?.violation?.clause])}
    <dl class="write-reference small">
      ${reference.map(([code, meaning]) => html`<dt><code>${code}</code></dt><dd>${meaning}</dd>`)}
    </dl>
    <p class="small muted">${texts.example}</p>
    <pre>${example}</pre>
  `;
  const atFault = atFaultButton(app, acts, course, solutions(course), (other) => openExercise(acts, other));
  const result = html`
    ${atFault === nothing ? nothing : html`<p class="guide-ways">${atFault}</p>`}
    ${answer === null ? nothing : verdict(acts, course, app.learn.exercise, answer)}
    ${helpCount > 0 ? html`<p data-help="hint"><strong>${texts.more[0]}:</strong> ${hint}</p>` : nothing}
    ${helpCount > 1 ? html`<pre data-help="solution">${solution}</pre>` : nothing}
  `;
  const buttons = html`<button @click=${more}>${texts.more[helpCount]}</button> ${runMineButton(app, acts)}`;
  return workbench(app, acts, task, { buttons, help, result });
}

/** @param {Acts} acts @param {Course} course @param {number} number @param {any} answer */
function verdict(acts, course, number, answer) {
  const { passed, sentence, call, violation } = answer;
  const button = showRunButton(acts, answer);
  if (call) return failedCall(call, button);
  if (violation)
    return html`<p class="reveal bad" data-verdict="violated">${asSentence(violation.cause.text)} ${button}</p>`;
  if (!passed) return html`<p class="reveal bad" data-verdict="failed">${sentence}</p>`;
  const next = course.exercises[number]?.title ?? texts.lastTitle;
  return html`<p class="guide-ways" data-verdict="passed">
    <span><strong class="good">✓ ${texts.passed}</strong> ${sentence}</span>
    <button class="primary next" @click=${() => openExercise(acts, number + 1)}>${words.nextStep(next)} →</button>
  </p>`;
}
