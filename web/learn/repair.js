// "Fix the bug": an editor for the broken handler, and the result of checking it.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {SingleVariant} from "./variants.js" */

import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { NO_RESULT, checkChanged } from "../state/learn.js";
import { recordResult } from "../state/progress.js";
import { brokenRule, failedCall } from "./failed_call.js";
import { liveStep } from "./next_steps.js";
import { recordPass } from "./shown_solution.js";
import { brokenSource, correctSource, isSetting, repairable } from "./variants.js";
import { words } from "./words.js";
import { replaceDraft, scrollToPart, workbench } from "./workbench.js";
import { showRunButton } from "./write_run.js";

/** Open or close the editor. It replaces the run, so the focus must move. @param {Acts} acts @param {boolean} open */
function setOpen(acts, open) {
  acts.update((now) => checkChanged(now, { ...NO_RESULT, open }));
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
  const key = `fix-${variant.name}`;
  const setting = isSetting(variant);
  /** @type {import("./workbench.js").Task} */
  const task = {
    key,
    starter: brokenSource(variant),
    solution: correctSource(variant),
    label: setting ? words.settingEditor : words.editor,
    unavailable: words.needsPyodide,
    async check(engine, source, signal, onCheck) {
      const found = await engine.repair(variant.name, source, signal, onCheck);
      if (found.repaired) recordPass(key, source, task.solution);
      return found;
    },
  };
  const showSolution = () => {
    recordResult(key, "shown");
    replaceDraft(acts, task, task.solution);
    scrollToPart(".editor");
  };
  const buttons = html`
    <button @click=${showSolution}>${words.showCorrect}</button>
    <button @click=${() => setOpen(acts, false)}>${words.repairClose}</button>
  `;
  const help = html`
    <p id="repair-help">${setting ? words.settingIntro : words.repairIntro}</p>
    ${variant.reference.length === 0 ? nothing : html`<h3>${words.fieldsTitle}</h3>`}
    <dl class="write-reference small">
      ${variant.reference.map(([name, fields]) => html`<dt><code>${name}</code></dt><dd>${fields}</dd>`)}
    </dl>
  `;
  const found = app.learn.repair.answer;
  return workbench(app, acts, task, { buttons, help, result: found === null ? nothing : answer(app, acts, found) });
}

/** Render the engine's result. @param {App} app @param {Acts} acts @param {any} found */
function answer({ learn }, acts, found) {
  const { call, counterexample, tests, model, seeds, evidence = [] } = found;
  const button = showRunButton(acts, found);
  if (call) {
    const rule = call.clause && learn.course && brokenRule(learn.course, call.clause[0], [call.clause]);
    return html`${failedCall(call, button)} ${rule}`;
  }
  const steps = evidence.map((/** @type {string} */ step) => html`<li>${step}</li>`);
  return html`
    <div class="answer-card ${found.repaired ? "ok" : "violated"}">
      <h4>${words.answerTitle}: <span class=${found.repaired ? "good" : "bad"}>${found.repaired ? `✓ ${model?.complete === false ? words.repairedSoFar : words.repaired}` : `✗ ${words.notRepaired}`}</span></h4>
      <p>${found.sentence} ${button}</p>
      ${steps.length === 0 ? nothing : html`<ol class="small repair-evidence">${steps}</ol>`}
      <dl class="checks">
        ${counterexample ? row(words.checks.counterexample, played(counterexample)) : nothing}
        ${tests ? row(words.checks.tests, [words.checks.tested(tests.count, tests.passed), tests.passed]) : nothing}
        ${model ? row(model.complete === false ? words.checks.modelPart : words.checks.model, searched(model)) : nothing}
        ${seeds ? row(words.checks.seeds, seeds.found ? [words.checks.found(seeds.seed, seeds.found), false] : [words.checks.quiet(seeds.count), true]) : nothing}
      </dl>
    </div>
    ${found.repaired ? html`<p><a href="#variants&fix">${words.anotherBug}</a></p>${liveStep()}` : nothing}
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
