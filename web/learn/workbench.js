// What "Fix the bug" and "Write Paxos" share: the editor with its stored code, the Run button, and the progress of a
// check. The code comes only from the editor, never from a link, and runs only in Pyodide.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Repair} from "../state/learn.js" */

import { checkChanged, learnHash, NO_RESULT } from "../state/learn.js";
import { codeOf, recordCode } from "../state/progress.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { editor } from "./editor.js";
import { canRunCode } from "./next_steps.js";
import { words } from "./words.js";

/** @typedef {"counterexample" | "tests" | "model" | "seeds"} CheckName */

/**
 * @typedef {object} Task
 * @property {string} key the name under which the code is stored
 * @property {string} starter
 * @property {string} label of the editor
 * @property {string} unavailable what to say if there is no Pyodide
 * @property {(engine: any, source: string, signal: AbortSignal, onCheck: (check: CheckName) => void) => Promise<any>} check
 * @property {(answer: any) => void} [answered] called with a result that is about the code on the screen
 */

const CHECK_COUNT = 4;

/** Aborts the running check. @type {AbortController | null} */
let stopping = null;

/** @param {Task} task */
const sourceOf = (task) => codeOf(task.key) ?? task.starter;

/** Replace a task's code, which invalidates its result and any running check. @param {Acts} acts @param {Task} task @param {string} source */
export function putCode(acts, task, source) {
  recordCode(task.key, source);
  stopping?.abort();
  acts.update((now) => checkChanged(now, NO_RESULT));
}

/**
 * @param {App} app @param {Acts} acts @param {Task} task
 * @param {{buttons: unknown, help: unknown, result: unknown}} parts
 */
export function workbench(app, acts, task, { buttons, help, result }) {
  const { running, progress, error } = app.learn.repair;
  const canRun = canRunCode(app);
  const start = () => canRun && !acts.get().learn.repair.running && void run(acts, task);
  const errorLine = Number(/^Line (\d+)/.exec(error ?? "")?.[1] ?? 0);
  const edit = (/** @type {string} */ source) => putCode(acts, task, source);
  return html`
    <div class="repair">
      <div class="repair-help">${help}</div>
      <div class="repair-code">
        ${editor({ key: task.key, source: sourceOf(task), label: task.label, errorLine, edit, run: start })}
        <p class="guide-ways">
          <button class="primary" ?disabled=${!canRun} aria-disabled=${running || !canRun} @click=${start}>
            ${running ? words.running : words.run}
          </button>
          ${running ? html`<button @click=${() => stopping?.abort()}>${words.stopRepair}</button>` : nothing}
          <button @click=${() => edit(task.starter)}>${words.reset}</button>
          ${buttons}
          <span class="small muted editor-keys">${words.editorHelp}</span>
        </p>
        ${canRun ? nothing : html`<p class="reveal warn needs-pyodide">${prose(task.unavailable)}</p>`}
        <div role="status" aria-live="polite">
          ${running ? html`<p class="small muted"><progress aria-hidden="true"></progress> ${progress}</p>` : nothing}
          ${error === null ? nothing : html`<p class="reveal bad">${error}</p>`} ${result}
        </div>
      </div>
    </div>
  `;
}

/** Scroll to the result. The focus stays where it is, for the next attempt. */
function showResult() {
  const behavior = matchMedia("(prefers-reduced-motion: reduce)").matches ? "auto" : "smooth";
  const result = () => document.querySelector(".repair [role=status]");
  requestAnimationFrame(() => result()?.scrollIntoView({ block: "nearest", behavior }));
}

/** @param {Acts} acts @param {Task} task */
async function run(acts, task) {
  const set = (/** @type {Partial<Repair>} */ part) => acts.update((now) => checkChanged(now, part));
  const [source, page] = [sourceOf(task), learnHash(acts.get())];
  stopping = new AbortController();
  const { signal } = stopping;
  set({ ...NO_RESULT, running: true, progress: words.engineStarts });
  showResult();
  let number = 0;
  const onCheck = (/** @type {CheckName} */ check) =>
    set({ progress: words.checking((number += 1), CHECK_COUNT, words.checks[check]) });
  /** @type {Partial<Repair>} */
  let result;
  try {
    result = { answer: await task.check(await acts.engine(), source, signal, onCheck) };
  } catch (error) {
    const sentence = error instanceof Error && error.message !== "" ? error.message : words.needsSandbox;
    result = { error: signal.aborted ? words.repairStopped : sentence };
  }
  // The user may have edited the code or opened another page meanwhile.
  const isCurrent = learnHash(acts.get()) === page && sourceOf(task) === source;
  set({ running: false, ...(isCurrent ? result : {}) });
  if (isCurrent && result.answer) task.answered?.(result.answer);
  showResult();
}
