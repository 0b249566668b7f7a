// The notices above a run of a user's own code: whose code it is, and what went wrong in it.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */

import { raisedError } from "../learn/failed_call.js";
import { canRunCode } from "../learn/next_steps.js";
import { errorButton, failingRunButton, isOutdated, runWithDrafts } from "../learn/write_sandbox.js";
import { ownFile, ownFileName, runsOwnCode } from "../recipe/own_code.js";
import { closed } from "../state/app.js";
import { writing } from "../state/learn.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";

const texts = words.ownCode;

/** @param {App} app @param {Acts} acts */
export function ownCodeNotices(app, acts) {
  if (app.learn.page !== null) return nothing;
  if (app.mode === "sandbox") return [linkNotice(app, acts), sandboxBar(app, acts), errorNotice(app, acts)];
  if (!runsOwnCode(app)) return nothing;
  const name = ownFileName(app.meta);
  return name === null ? bar(texts.notRecorded) : bar(texts.ofFile(name), showButton(acts));
}

/** @param {string} sentence @param {unknown[]} buttons */
const bar = (sentence, ...buttons) => html`<p class="own-code small"><span>${sentence}</span> ${buttons}</p>`;

/** @param {string} name @param {string} label @param {() => unknown} action */
const button = (name, label, action) =>
  html`<button class="link" data-action=${name} @click=${action}>${label}</button>`;

/** @param {Acts} acts */
const closeButton = (acts) => button("close-notice", texts.close, () => acts.update(closed));

/** @param {Acts} acts */
const showButton = (acts) =>
  button("show-own-code", texts.show, () =>
    acts.update((now) => ({ ...now, algorithm: { ...now.algorithm, dialog: "1a" } })),
  );

/** @param {App} app @param {Acts} acts */
function sandboxBar(app, acts) {
  const { sandbox, meta, recipe } = app;
  const stop = sandbox.stopAnswers ? button("stop-answers", texts.stop, sandbox.stopAnswers) : null;
  if (stop && sandbox.opening !== null) return bar(texts.starting, stop);
  const file = ownFile(meta);
  if (file === null) return nothing;
  const edit = button("edit-answers", texts.edit, () => acts.update((now) => writing(now, now.learn.exercise)));
  if (!isOutdated(recipe))
    return bar(texts.ofAnswers(file.empty), showButton(acts), stop ?? [edit, failingRunButton(app, acts)]);
  // The recipe of an error includes the command that failed.
  const repeat = button("repeat-mine", texts.repeat, () => runWithDrafts(acts, sandbox.answersError?.recipe ?? recipe));
  return bar(texts.ofEarlierAnswers, showButton(acts), stop ?? repeat);
}

/** @param {App} app @param {Acts} acts */
function errorNotice({ sandbox: { answersError } }, acts) {
  if (answersError === null || isOutdated(answersError.recipe)) return nothing;
  return html`<div class="card own-code-notice" role="alert">
    ${raisedError(answersError.message)} ${errorButton(acts, answersError)} ${closeButton(acts)}
  </div>`;
}

/** A link has no code, and does not start the reader's own code either. @param {App} app @param {Acts} acts */
function linkNotice(app, acts) {
  const { needsAnswers } = app.sandbox;
  if (needsAnswers === null) return nothing;
  return html`<div class="card own-code-notice" role="status">
    <p>${texts.linkHasNoCode} ${canRunCode(app) ? nothing : prose(texts.needsPyodide)}</p>
    <button class="primary" data-action="run-link" ?disabled=${!canRunCode(app)}
      @click=${() => runWithDrafts(acts, needsAnswers)}>${texts.runLink}</button>
    ${closeButton(acts)}
  </div>`;
}
