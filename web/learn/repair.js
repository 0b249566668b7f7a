// The repair exercise: an editor for the broken handler, and the result of checking it.
// The source comes only from the editor, never from a link, and runs only in Pyodide.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {SingleVariant} from "./variants.js" */
/** @import {Repair} from "../state/learn.js" */

import { typed } from "../utils/field.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { learned } from "../state/learn.js";
import { canRunCode, liveStep } from "./next_steps.js";
import { brokenSource, correctSource, isSetting, repairable } from "./variants.js";
import { words } from "./words.js";

const INDENT = "    ";
const CHECK_COUNT = 4;

/** @param {Acts} acts @param {(repair: Repair) => Partial<Repair>} step */
function change(acts, step) {
  acts.update((now) => {
    const { repair: was } = now.learn;
    return learned(now, { repair: { ...was, ...step(was) } });
  });
}

/** Open or close the editor. It replaces the run, so the focus must move. @param {Acts} acts @param {boolean} open */
function setOpen(acts, open) {
  change(acts, () => ({ open, answer: null, error: null }));
  scrollTo({ top: 0 });
  requestAnimationFrame(() => document.getElementById(open ? "guide-title" : "repair-start")?.focus());
}

/** @param {Acts} acts @param {SingleVariant} variant */
export function repairButton(acts, variant) {
  if (!repairable(variant)) return nothing;
  return html`<button id="repair-start" class="primary" @click=${() => setOpen(acts, true)}>
    ${words.repairStart}
  </button>`;
}

/** @param {App} app @param {Acts} acts @param {SingleVariant} variant */
export function repair(app, acts, variant) {
  const { repair: now } = app.learn;
  const source = now.sources[variant.name] ?? brokenSource(variant);
  const setting = isSetting(variant);
  const intro = setting ? words.settingIntro : words.repairIntro;
  const canRun = canRunCode(app);
  // An edit invalidates the previous result.
  const put = (/** @type {string} */ text) =>
    change(acts, (was) => ({ sources: { ...was.sources, [variant.name]: text }, answer: null, error: null }));
  return html`
    <section class="repair" aria-label=${words.repairStart}>
      <label class="visually-hidden" for="repair-source">${setting ? words.settingEditor : words.editor}</label>
      <textarea
        id="repair-source"
        class="editor"
        spellcheck="false"
        autocapitalize="off"
        autocomplete="off"
        aria-describedby="repair-help"
        .value=${source}
        @input=${(/** @type {Event} */ event) => put(typed(event))}
        @keydown=${onKey}
        @blur=${() => (tabLeaves = false)}
      ></textarea>
      <p class="guide-ways">
        <button class="primary" ?disabled=${!canRun} aria-disabled=${now.running || !canRun} @click=${() => now.running || void run(acts, variant, source)}>${now.running ? words.running : words.run}</button>
        ${now.running ? html`<button @click=${() => stopping?.abort()}>${words.stopRepair}</button>` : nothing}
        <button @click=${() => put(brokenSource(variant))}>${words.reset}</button>
        <button @click=${() => put(correctSource(variant))}>${words.showCorrect}</button>
        <button @click=${() => setOpen(acts, false)}>${words.repairClose}</button>
      </p>
      ${canRun
        ? html`<p id="repair-help" class="small muted">${intro} ${words.editorHelp}</p>`
        : html`<p id="repair-help" class="reveal warn needs-pyodide">${prose(words.needsPyodide)}</p>`}
      <div role="status" aria-live="polite">
        ${now.running && now.progress !== "" ? html`<p class="small muted"><progress aria-hidden="true"></progress> ${now.progress}</p>` : nothing}
        ${now.error === null ? nothing : html`<p class="reveal bad">${now.error}</p>`} ${now.answer === null ? nothing : answer(now.answer)}
      </div>
    </section>
  `;
}

/** Aborts the running check. @type {AbortController | null} */
let stopping = null;

/** Whether the next Tab leaves the editor, because Esc was pressed. */
let tabLeaves = false;

/** Indent on Tab and unindent on Shift+Tab, unless Esc was pressed first. @param {KeyboardEvent} event */
function onKey(event) {
  if (event.key === "Escape") {
    tabLeaves = true;
    event.stopPropagation();
    return;
  }
  if (event.key !== "Tab" || tabLeaves) {
    if (event.key !== "Shift" && event.key !== "Tab") tabLeaves = false;
    return;
  }
  event.preventDefault();
  const editor = /** @type {HTMLTextAreaElement} */ (event.target);
  const { selectionStart: at, value } = editor;
  const line = value.lastIndexOf("\n", at - 1) + 1;
  if (!event.shiftKey) editor.setRangeText(INDENT, at, editor.selectionEnd, "end");
  else if (value.startsWith(INDENT, line)) {
    editor.setRangeText("", line, line + INDENT.length, "preserve");
  }
  editor.dispatchEvent(new Event("input", { bubbles: true }));
}

/** Scroll to the result, which is below the editor on a phone. The focus stays on Run for the next attempt. */
function showAnswer() {
  const behavior = matchMedia("(prefers-reduced-motion: reduce)").matches ? "auto" : "smooth";
  const result = () => document.querySelector(".repair [role=status]");
  requestAnimationFrame(() => result()?.scrollIntoView({ block: "nearest", behavior }));
}

/** @param {Acts} acts @param {SingleVariant} variant @param {string} source */
async function run(acts, variant, source) {
  stopping = new AbortController();
  const { signal } = stopping;
  change(acts, () => ({ running: true, progress: words.engineStarts, answer: null, error: null }));
  showAnswer();
  try {
    const engine = await acts.engine();
    let number = 0;
    const onCheck = (/** @type {"counterexample" | "tests" | "model" | "seeds"} */ check) => {
      number += 1;
      change(acts, () => ({ progress: words.checking(number, CHECK_COUNT, words.checks[check]) }));
    };
    const found = await engine.repair(variant.name, source, signal, onCheck);
    storeResult(acts, variant, source, found.error === undefined ? { answer: found } : { error: found.error });
  } catch (error) {
    const sentence = error instanceof Error && error.message !== "" ? error.message : words.needsSandbox;
    storeResult(acts, variant, source, { error: signal.aborted ? words.repairStopped : sentence });
  }
  showAnswer();
}

/**
 * Store the result of a check. It is discarded if the user has since edited
 * the source or opened another variant.
 * @param {Acts} acts @param {SingleVariant} variant @param {string} source @param {Partial<Repair>} what
 */
function storeResult(acts, variant, source, what) {
  acts.update((now) => {
    const { repair: was, variant: open } = now.learn;
    const isCurrent = open === variant.name && (was.sources[open] ?? brokenSource(variant)) === source;
    return learned(now, { repair: { ...was, running: false, progress: "", ...(isCurrent ? what : {}) } });
  });
}

/** Render the engine's result. @param {any} found */
function answer(found) {
  const { counterexample, tests, model, seeds, evidence = [] } = found;
  const steps = evidence.map((/** @type {string} */ step) => html`<li>${step}</li>`);
  return html`
    <div class="answer-card ${found.repaired ? "ok" : "violated"}">
      <h4>${words.answerTitle}: <span class=${found.repaired ? "good" : "bad"}>${found.repaired ? `✓ ${model?.complete === false ? words.repairedSoFar : words.repaired}` : `✗ ${words.notRepaired}`}</span></h4>
      <p>${found.sentence}</p>
      ${steps.length === 0 ? nothing : html`<ol class="small repair-evidence">${steps}</ol>`}
      <dl class="checks">
        ${counterexample ? row(words.checks.counterexample, played(counterexample)) : nothing}
        ${tests ? row(words.checks.tests, [words.checks.tested(tests.count, tests.passed), tests.passed]) : nothing}
        ${model ? row(model.complete === false ? words.checks.modelPart : words.checks.model, searched(model)) : nothing}
        ${seeds ? row(words.checks.seeds, seeds.found ? [words.checks.found(seeds.seed, seeds.found), false] : [words.checks.quiet(seeds.count), true]) : nothing}
      </dl>
    </div>
    ${found.repaired ? html`<p><a href="#variants">${words.anotherBug}</a></p>${liveStep()}` : nothing}
  `;
}

/** @param {string} name @param {[string, boolean]} found the finding, and whether it is a pass */
function row(name, [text, good]) {
  return html`<div>
    <dt>${name}</dt>
    <dd><span class=${good ? "good" : "bad"} aria-hidden="true">${good ? "✓" : "✗"}</span> ${text}</dd>
  </div>`;
}

/** @param {any} counterexample @returns {[string, boolean]} */
function played({ violation, story, count }) {
  return violation ? [words.checks.violated(story, violation.rule), false] : [words.checks.gone(count), true];
}

/** @param {any} model @returns {[string, boolean]} */
function searched({ bounds, distinct, complete, broken }) {
  const size = typeof bounds === "string" ? bounds : Object.entries(bounds ?? {}).map(([name, count]) => `${count} ${name.replace("_", " ")}`).join(", ");
  const found = broken.length === 0 ? words.checks.clean : words.checks.broken(broken);
  const whole = complete === false && broken.length === 0 ? `; ${words.checks.incomplete}` : "";
  return [`${words.checks.explored(size, distinct)}: ${found}${whole}`, broken.length === 0];
}
