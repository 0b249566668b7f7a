// The last screen of "Write Paxos", which checks the answers again and then downloads them as one file.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Course} from "./write.js" */

import { MULTI_LESSONS } from "../lessons/multi_lessons.js";
import { checkChanged, guided, learned, learnHash, NO_RESULT } from "../state/learn.js";
import { solutionOf } from "../state/progress.js";
import { download } from "../utils/download.js";
import { prose } from "../utils/prose.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { failedCall } from "./failed_call.js";
import { canRunCode } from "./next_steps.js";
import { words } from "./words.js";
import { checkStatus, runCheck, stopButton } from "./workbench.js";
import { atFaultButton } from "./write_at_fault.js";
import {
  checkedExercises,
  draftOf,
  hasUnpassedDraft,
  isCopied,
  numbersOf,
  recordChecked,
  solutions,
} from "./write_drafts.js";
import { runMineButton } from "./write_sandbox.js";

const texts = words.write;

/** The start of an unindented definition with its decorators, of an import, or of an assignment. */
const STATEMENT_START = /^(?<!^@.*\n)(?=@|(?:def|class|import|from) |\w+(?::.+)? *=)/m;

/** The answers that last passed together, as JSON, and their result. @type {{sources: string, answer: any} | null} */
let lastPassed = null;

/** Return the code that goes into the file, by exercise. @param {App} app @param {Course} course @returns {Record<string, string>} */
function sourcesOf({ learn }, course) {
  const drafts = learn.includesDrafts ? course.exercises.filter(hasUnpassedDraft) : [];
  return { ...solutions(course), ...Object.fromEntries(drafts.map(({ name }) => [name, draftOf(name)])) };
}

/** @param {App} app @param {Acts} acts @param {Course} course @param {(number: number) => void} openExercise */
export function filePage(app, acts, course, openExercise) {
  const sources = sourcesOf(app, course);
  const open = numbersOf(course, ({ name }) => !(name in sources));
  const hasAnswers = open.length < course.exercises.length;
  // The sources are read again at the click, because another tab may have changed them.
  const start = () =>
    hasAnswers && canRunCode(app)
      ? checkAndSave(acts, course)
      : save(course, assembledWithoutPython(course, sourcesOf(app, course)));
  const [{ id }] = MULTI_LESSONS;
  return html`
    <div class="write-last stack">
      ${contents(app, acts, course, open)}
      <p class="guide-ways">${runMineButton(app, acts)} <span class="small muted">${texts.runMineHow}</span></p>
      <p class="guide-ways">
        <button class="primary" aria-disabled=${app.learn.repair.running} @click=${start}>${texts.download(course.file)}</button>
        ${stopButton(app)}
        ${hasAnswers ? html`<span class="small muted">${canRunCode(app) ? texts.checkedFirst : texts.notChecked}</span>` : nothing}
      </p>
      ${checkStatus(app, result(app, acts, course, openExercise))}
      <p>${prose(texts.tryIt)}</p>
      <pre>${texts.command(course.file)}</pre>
      <p>${texts.runLab}</p>
      <pre class="commands-to-copy" tabindex="0">${texts.labCommands(course.file)}</pre>
      <details>
        <summary>${texts.inClone}</summary>
        <pre class="commands-to-copy" tabindex="0">${texts.makeCommands(course.file)}</pre>
      </details>
      <p class="guide-ways">
        <button @click=${() => acts.update((now) => guided(now, "exhibit", id, 0))}>${words.nextLesson(words.lessons[id].title)} →</button>
      </p>
    </div>
  `;
}

/** Say what the file has, and what it leaves out. @param {App} app @param {Acts} acts @param {Course} course @param {number[]} open */
function contents({ learn }, acts, course, open) {
  const unpassed = numbersOf(course, hasUnpassedDraft);
  const copied = numbersOf(course, isCopied);
  const complete = copied.length === 0 ? texts.allSolved : texts.allPassed(copied);
  const hasDrafts = learn.includesDrafts && unpassed.length > 0;
  const summary = hasDrafts ? texts.withDrafts(open) : open.length === 0 ? complete : texts.unsolved(open);
  const toggle = () =>
    acts.update((now) => checkChanged(learned(now, { includesDrafts: !now.learn.includesDrafts }), NO_RESULT));
  const edited = numbersOf(course, (exercise) => hasUnpassedDraft(exercise) && solutionOf(exercise.name) !== null);
  const leftOut = unpassed.filter((number) => !edited.includes(number));
  const sentences = hasDrafts
    ? [texts.included(unpassed)]
    : [edited.length > 0 ? texts.edited(edited) : "", leftOut.length > 0 ? texts.leftOut(leftOut) : ""];
  const warning = html`<div class="reveal warn" data-unpassed=${unpassed.join(" ")}>
    <p>${sentences.join(" ")}</p>
    <label><input type="checkbox" .checked=${hasDrafts} @change=${toggle} /> ${texts.includeDrafts}</label>
  </div>`;
  return html`<p data-unsolved=${open.length} data-copied=${copied.join(" ")}>${summary}</p> ${unpassed.length === 0 ? nothing : warning}`;
}

/** @param {Course} course @param {string} text */
const save = (course, text) => download(new File([text], course.file, { type: "text/x-python" }));

/** Check the file, and save it if it passes. The student may open another page meanwhile. @param {Acts} acts @param {Course} course */
async function checkAndSave(acts, course) {
  if (acts.get().learn.repair.running) return;
  // Remove the notice about an earlier attempt.
  acts.update((now) => ({ ...now, trouble: null }));
  const currentSources = () => JSON.stringify(sourcesOf(acts.get(), course));
  const [sources, page] = [currentSources(), learnHash(acts.get())];
  const answers = /** @type {Record<string, string>} */ (JSON.parse(sources));
  const names = Object.keys(answers);
  const checked = checkedExercises(course, answers);
  const hasPassed = names.every((name) => answers[name] === solutionOf(name));
  let file = "";
  /** @type {import("./workbench.js").Task["check"]} */
  const check = async (engine, _, signal, onCheck) => {
    const known = lastPassed?.sources === sources ? lastPassed.answer : null;
    const answer = known ?? (await engine.answers(answers, { checked, hasPassed }, signal, onCheck));
    if (!answer.passed) return answer;
    for (const name of names) recordChecked(course, name, answers);
    lastPassed = { sources, answer };
    file = answer.file;
    return answer;
  };
  const repeatCount = names.length - checked.length + 1;
  await runCheck(acts, currentSources, check, { repeatCount, prefix: texts.beforeDownload(course.file) });
  const isEdited = currentSources() !== sources;
  if (file !== "" && !isEdited) save(course, file);
  else if (isEdited || learnHash(acts.get()) !== page) acts.trouble(texts.notSaved(course.file));
}

/** @param {App} app @param {Acts} acts @param {Course} course @param {(number: number) => void} openExercise */
function result(app, acts, course, openExercise) {
  const { answer, error } = app.learn.repair;
  if (answer === null && error === null) return nothing;
  if (answer?.passed) {
    return html`<p data-verdict="passed"><strong class="good">✓ ${texts.passed}</strong> ${answer.sentence}</p>`;
  }
  const sources = sourcesOf(app, course);
  const assembled = () =>
    acts
      .engine()
      .then((engine) => engine.answersFile(sources))
      .catch(() => assembledWithoutPython(course, sources));
  const saveAnyway = async () => save(course, answer?.file ?? (await assembled()));
  return html`
    ${answer?.call ? failedCall(answer.call, nothing) : answer && html`<p class="reveal bad" data-verdict="failed">${answer.sentence}</p>`}
    <p class="guide-ways">
      ${atFaultButton(app, acts, course, sources, openExercise)}
      <button data-action="save-anyway" @click=${saveAnyway}>${texts.saveAnyway}</button>
    </p>
  `;
}

/**
 * Build the file if Python cannot. Methods go into their class, and other code goes above the classes. Unlike
 * paxos/grading/exercises/layout.py, this goes only by how lines start.
 * @param {Course} course @param {Record<string, string>} sources
 */
function assembledWithoutPython({ template, exercises }, sources) {
  const answers = new Map(exercises.map(({ name, starter }) => [name, sources[name] ?? starter]));
  const allCode = [...answers.values()].join("\n");
  const isMethod = (/** @type {string} */ statement) => {
    const [, name, first] = /^def (\w+)\s*\(\s*(\w*)/m.exec(statement) ?? [];
    return name !== undefined && (first === "self" || answers.has(name) || allCode.includes(`.${name}(`));
  };
  let above = "";
  const file = template.replace(/^<(\w+)>$/gm, (_, name) => {
    const statements = (answers.get(name) ?? "").split(STATEMENT_START);
    for (const statement of statements) if (!isMethod(statement)) above += `${statement.trimEnd()}\n\n\n`;
    return statements
      .filter(isMethod)
      .join("")
      .trimEnd()
      .replace(/^(?=.*\S)/gm, "    ");
  });
  return file.replace(/^(?=class )/m, () => above);
}
