// "Write Paxos": five exercises, and a last screen that downloads them as one file.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { MULTI_LESSONS } from "../lessons/multi_lessons.js";
import { getJson } from "../log/source.js";
import { sentenceOf } from "../state/actions.js";
import { checkChanged, guided, learned, left, writing } from "../state/learn.js";
import { recordResult, recordSolution, solutionOf, WRITE_KEY } from "../state/progress.js";
import { download } from "../utils/download.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "./words.js";
import { workbench } from "./workbench.js";
import { brokenRule, openViolation, violationSummary } from "./write_run.js";

/**
 * @typedef {object} Exercise see paxos/_exercises/texts.py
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

/** Load the exercises and start Python, if that is still to do. Call this after each render. @param {App} app @param {Acts} acts */
export function prepareExercises({ learn }, acts) {
  if (learn.course !== null && learn.exercise === 0) {
    const { exercises } = learn.course;
    const index = exercises.findIndex(({ name }) => solutionOf(name) === null);
    acts.update((now) => writing(now, (index < 0 ? exercises.length : index) + 1));
  }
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
  // Any request starts Python, which is then ready for the first Run. If it fails, Run says why.
  acts
    .engine()
    .then((engine) => engine.variants())
    .catch(() => {});
}

/** @param {App} app @param {Acts} acts */
export function writePage(app, acts) {
  const { course, exercise: number, trouble } = app.learn;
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
      ${trouble === null ? nothing : html`<p class="reveal warn" role="alert">${trouble}</p>`}
      ${!isReady ? nothing : exercise ? exercisePage(app, acts, course, exercise) : lastPage(acts, course)}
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

/** Return the code with which the student passed each exercise, by name. @param {Course} course */
const solutions = ({ exercises }) =>
  Object.fromEntries(exercises.flatMap(({ name }) => (solutionOf(name) === null ? [] : [[name, solutionOf(name)]])));

/** @param {App} app @param {Acts} acts @param {Course} course @param {Exercise} exercise */
function exercisePage(app, acts, course, exercise) {
  const { answer, helpCount } = app.learn.repair;
  const { name, rule, reference, example, hint, solution } = exercise;
  /** @type {import("./workbench.js").Task} */
  const task = {
    key: name,
    starter: exercise.starter,
    label: texts.editor,
    unavailable: texts.needsPyodide,
    async check(engine, source, signal, onCheck) {
      const found = await engine.exercise(name, source, solutions(course), signal, onCheck);
      if (found.passed) recordSolution(name, found.source);
      if (course.exercises.every((one) => solutionOf(one.name) !== null)) recordResult(WRITE_KEY, "solved");
      return found;
    },
    answered: (found) => found.violation && void openViolation(acts, found.violation),
  };
  const more = () => acts.update((now) => checkChanged(now, { helpCount: (helpCount + 1) % texts.more.length }));
  const help = html`
    ${brokenRule(course, rule, answer?.violation?.clause)}
    <dl class="write-reference small">
      ${reference.map(([code, meaning]) => html`<dt><code>${code}</code></dt><dd>${meaning}</dd>`)}
    </dl>
    <p class="small muted">${texts.example}</p>
    <pre>${example}</pre>
  `;
  const result = html`
    ${answer === null ? nothing : verdict(acts, course, app.learn.exercise, answer)}
    ${helpCount > 0 ? html`<p data-help="hint"><strong>${texts.more[0]}:</strong> ${hint}</p>` : nothing}
    ${helpCount > 1 ? html`<pre data-help="solution">${solution}</pre>` : nothing}
  `;
  const buttons = html`<button @click=${more}>${texts.more[helpCount]}</button>`;
  return workbench(app, acts, task, { buttons, help, result });
}

/** @param {Acts} acts @param {Course} course @param {number} number @param {any} answer */
function verdict(acts, course, number, { passed, sentence, violation }) {
  if (violation) return violationSummary(acts, violation);
  if (!passed) return html`<p class="reveal bad" data-verdict="failed">${sentence}</p>`;
  const next = course.exercises[number]?.title ?? texts.lastTitle;
  return html`<p class="guide-ways" data-verdict="passed">
    <span><strong class="good">✓ ${texts.passed}</strong> ${sentence}</span>
    <button class="primary next" @click=${() => openExercise(acts, number + 1)}>${words.nextStep(next)} →</button>
  </p>`;
}

/** Build the file as `assembled` in paxos/_exercises/file.py does. @param {Course} course */
function assembled({ template, exercises }) {
  return template.replace(/^<(\w+)>$/gm, (_, name) => {
    const source = solutionOf(name) ?? exercises.find((one) => one.name === name)?.starter ?? "";
    return source.trimEnd().replace(/^(?=.*\S)/gm, "    ");
  });
}

/** @param {Acts} acts @param {Course} course */
function lastPage(acts, course) {
  const open = course.exercises.flatMap(({ name }, index) => (solutionOf(name) === null ? [index + 1] : []));
  const save = () => download(new File([assembled(course)], course.file, { type: "text/x-python" }));
  const [{ id }] = MULTI_LESSONS;
  return html`
    <div class="write-last stack">
      <p data-unsolved=${open.length}>${open.length === 0 ? texts.allSolved : texts.unsolved(open)}</p>
      <p><button class="primary" @click=${save}>${texts.download(course.file)}</button></p>
      <p>${prose(texts.tryIt)}</p>
      <pre>${texts.command(course.file)}</pre>
      <p class="guide-ways">
        <button @click=${() => acts.update((now) => guided(now, "exhibit", id, 0))}>${words.nextLesson(words.lessons[id].title)} →</button>
      </p>
    </div>
  `;
}
