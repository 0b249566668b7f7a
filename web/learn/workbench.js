// What "Fix the bug" and "Write Paxos" share: the editor with its stored code, the Run button, and the progress of a
// check. The code comes only from the editor, never from a link, and runs only in Pyodide.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Repair} from "../state/learn.js" */

import { recordReplacedDraft, replacedDrafts } from "../state/drafts.js";
import { checkChanged, learned, learnHash, NO_RESULT } from "../state/learn.js";
import { codeOf, recordCode } from "../state/progress.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { editor, focusEditor } from "./editor.js";
import { raisedError } from "./failed_call.js";
import { canRunCode } from "./next_steps.js";
import { words } from "./words.js";

/** @typedef {"counterexample" | "tests" | "model" | "seeds"} CheckName */

/**
 * @typedef {object} Task
 * @property {string} key the name under which the code is stored
 * @property {string} starter
 * @property {string} solution
 * @property {string} label of the editor
 * @property {string} unavailable what to say if there is no Pyodide
 * @property {(engine: any, source: string, signal: AbortSignal, onCheck: (check: CheckName) => void) => Promise<any>} check
 */

/** The number of checks that `run_checks` in paxos/sandbox/user_code/checks.py reports. */
const CHECK_COUNTS = { exercise: 2, repair: 4 };

/** Aborts the running check. @type {AbortController | null} */
let stopping = null;

/** @param {Task} task */
const sourceOf = (task) => codeOf(task.key) ?? task.starter;

/** The code that this tab last showed, and its page. @type {{acts: Acts, task: Task, source: string, page: string} | null} */
let shown = null;

/** Show the code that another tab has stored for the open task, and return whether there is any. */
function followOtherTab() {
  if (shown === null || shown.page !== learnHash(shown.acts.get()) || shown.source === sourceOf(shown.task))
    return false;
  discardResult(shown.acts);
  return true;
}
for (const type of ["storage", "focus", "pageshow"]) globalThis.addEventListener?.(type, followOtherTab);

/** @param {Acts} acts */
function discardResult(acts) {
  stopping?.abort();
  acts.update((now) => checkChanged(now, NO_RESULT));
}

/** Replace a task's code, which invalidates its result and any running check. @param {Acts} acts @param {Task} task @param {string} source */
function putCode(acts, task, source) {
  // An edit of outdated code must not replace the other tab's draft.
  if (followOtherTab()) return;
  recordCode(task.key, source);
  if (shown !== null) shown.source = source;
  discardResult(acts);
}

/**
 * Replace a task's code for a button, and keep the student's draft. The editor's undo history would not be enough,
 * because it ends when the student leaves the task.
 * @param {Acts} acts @param {Task} task @param {string} source
 */
export function replaceDraft(acts, task, source) {
  const draft = sourceOf(task);
  const isOwn = ["", task.starter, task.solution].every((given) => given.trim() !== draft.trim());
  if (isOwn) recordReplacedDraft(task.key, draft);
  putCode(acts, task, source);
}

/** List the replaced drafts, each with a button that restores it. @param {Acts} acts @param {Task} task */
function earlierCode(acts, task) {
  const drafts = replacedDrafts(task.key).filter((draft) => draft !== sourceOf(task));
  if (drafts.length === 0) return nothing;
  const restore = (/** @type {string} */ draft) => {
    focusEditor();
    replaceDraft(acts, task, draft);
    scrollToPart(".editor");
  };
  const item = (/** @type {string} */ draft) => html`<li>
    <button data-action="restore-code" @click=${() => restore(draft)}>${words.restoreCode}</button>
    <pre>${draft}</pre>
  </li>`;
  return html`<details class="earlier-code">
    <summary>${words.earlierCode(drafts.length)}</summary>
    <ol class="plain">${drafts.map(item)}</ol>
  </details>`;
}

/**
 * @param {App} app @param {Acts} acts @param {Task} task
 * @param {{buttons: unknown, help: unknown, result: unknown}} parts
 */
export function workbench(app, acts, task, { buttons, help, result }) {
  const { running, error } = app.learn.repair;
  shown = { acts, task, source: sourceOf(task), page: learnHash(app) };
  const canRun = canRunCode(app);
  const start = () => canRun && void runCheck(acts, () => sourceOf(task), task.check);
  const errorLine = Number(/^Line (\d+)/.exec(error ?? "")?.[1] ?? 0);
  const edit = (/** @type {string} */ source) => putCode(acts, task, source);
  const fail = (/** @type {string} */ trouble) => acts.update((now) => learned(now, { trouble }));
  return html`
    <div class="repair">
      <div class="repair-help">${help}</div>
      <div class="repair-code">
        <p class="small muted editor-keys">${words.editorHelp}</p>
        ${editor({ key: task.key, source: sourceOf(task), label: task.label, errorLine, edit, run: start, fail }, app.learn.trouble === null)}
        <p class="guide-ways">
          <button class="primary" ?disabled=${!canRun} aria-disabled=${running || !canRun} @click=${start}>
            ${running ? words.running : words.run}
          </button>
          ${stopButton(app)}
          <button @click=${() => replaceDraft(acts, task, task.starter)}>${words.reset}</button>
          ${buttons}
        </p>
        ${canRun ? nothing : html`<p class="reveal warn needs-pyodide">${prose(task.unavailable)}</p>`}
        ${checkStatus(app, result)}
        ${earlierCode(acts, task)}
      </div>
    </div>
  `;
}

/** @param {App} app */
export const stopButton = ({ learn }) =>
  learn.repair.running ? html`<button @click=${() => stopping?.abort()}>${words.stopRepair}</button>` : nothing;

/** Render the progress, the error or the result of a check. @param {App} app @param {unknown} result */
export function checkStatus(app, result) {
  const { running, error } = app.learn.repair;
  return html`<div class="check-status" role="status" aria-live="polite">
    ${running ? checkProgress(app) : nothing}
    ${error === null ? nothing : raisedError(error)} ${result}
  </div>`;
}

/** @param {App} app */
function checkProgress({ learn, sandbox }) {
  const isDownloading = sandbox.engine === "starting" && sandbox.stage === "pyodide";
  if (!isDownloading)
    return html`<p class="small muted"><progress aria-hidden="true"></progress> ${learn.repair.progress}</p>`;
  return html`<p class="small muted">
    <progress aria-hidden="true" max="1" .value=${sandbox.progress}></progress> ${words.engineProgress(Math.round(sandbox.progress * 100))}
  </p>`;
}

/** Scroll to a part of the page once it is drawn. The focus stays where it is, for the next attempt. @param {string} selector */
export function scrollToPart(selector) {
  const behavior = matchMedia("(prefers-reduced-motion: reduce)").matches ? "auto" : "smooth";
  requestAnimationFrame(() => document.querySelector(selector)?.scrollIntoView({ block: "nearest", behavior }));
}

const showResult = () => scrollToPart(".check-status");

/**
 * Run a check and show its progress. Return its result, if that is about the code on the screen.
 * @param {Acts} acts @param {() => string} currentSource @param {Task["check"]} check
 * @param {{repeatCount?: number, prefix?: string}} [options] how often the series of checks runs, and the start of its
 *   progress text
 */
export async function runCheck(acts, currentSource, check, { repeatCount = 1, prefix = "" } = {}) {
  if (acts.get().learn.repair.running) return undefined;
  const set = (/** @type {Partial<Repair>} */ part) => acts.update((now) => checkChanged(now, part));
  const [source, page] = [currentSource(), learnHash(acts.get())];
  stopping = new AbortController();
  const { signal } = stopping;
  set({ ...NO_RESULT, running: true, progress: prefix + words.engineStarts });
  showResult();
  const count = repeatCount * CHECK_COUNTS[acts.get().learn.page === "write" ? "exercise" : "repair"];
  let number = 0;
  const onCheck = (/** @type {CheckName} */ name) =>
    set({ progress: prefix + words.checking((number += 1), count, words.checks[name]) });
  /** @type {Partial<Repair>} */
  let result;
  try {
    result = { answer: await check(await acts.engine(), source, signal, onCheck) };
  } catch (error) {
    const sentence = error instanceof Error && error.message !== "" ? error.message : words.needsSandbox;
    const atFault = /** @type {Partial<Repair> | undefined} */ (error)?.atFault ?? null;
    result = signal.aborted ? { error: words.repairStopped } : { error: sentence, atFault };
  }
  // The user may have edited the code or opened another page meanwhile.
  const isCurrent = learnHash(acts.get()) === page && currentSource() === source;
  set({ running: false, ...(isCurrent ? result : {}) });
  showResult();
  return isCurrent ? result.answer : undefined;
}
