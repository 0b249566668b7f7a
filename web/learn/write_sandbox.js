// "Run my Paxos": from the exercises to the sandbox, and from an exception back to its line.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Recipe, Sandbox} from "../state/sandbox.js" */
/** @import {Course} from "./write.js" */

import { getJson } from "../log/loader.js";
import { answersOf, OWN_CLASSES, withAnswers } from "../recipe/own_code.js";
import { recipe } from "../recipe/recipes.js";
import { sentenceOf } from "../state/actions.js";
import { checkChanged, learned, left, writing } from "../state/learn.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { focusEditor } from "./editor.js";
import { canRunCode } from "./next_steps.js";
import { words } from "./words.js";
import { findFailingRun } from "./write_check.js";
import { draftOf, hasUnpassedDraft, numbersOf } from "./write_drafts.js";

const texts = words.write;

/** The start of an exception's message, with the exercise's number and name, and the line if it is known. */
const PLACE = /^In exercise (\d+) \((\w+)\)(?:, line (\d+))?/;

/** Return whether an answer was edited after a run started. @param {Recipe} started */
export const isOutdated = (started) =>
  Object.entries(answersOf(started) ?? {}).some(([name, source]) => source !== draftOf(name));

/** @param {App} app @param {Acts} acts */
export function runMineButton(app, acts) {
  const start = async () => {
    await runWithDrafts(acts, recipe({ variant: OWN_CLASSES }));
    const { sandbox, learn, mode } = acts.get();
    // Code that does not even load leaves nothing to see in the sandbox.
    if (sandbox.answersError && mode === "sandbox" && learn.page === null) openError(acts, sandbox.answersError);
  };
  return html`<button data-action="run-mine" title=${texts.runMineHow} ?disabled=${!canRunCode(app)}
    @click=${start}>${texts.runMine}</button>`;
}

/** Open a recipe in the sandbox, on the code that the editors have now. @param {Acts} acts @param {Recipe} wanted */
export async function runWithDrafts(acts, wanted) {
  try {
    /** @type {Course} */
    const course = acts.get().learn.course ?? (await getJson("exercises.json"));
    const answers = Object.fromEntries(course.exercises.map(({ name }) => [name, draftOf(name)]));
    acts.update((now) => learned(left(now), { challenge: "", course }));
    scrollTo({ top: 0 });
    await acts.openSandbox(withAnswers(wanted, answers));
  } catch (error) {
    acts.trouble(sentenceOf(error));
  }
}

/** Offer a failing run for an answer that has not passed, because few runs reveal a mistake. @param {App} app @param {Acts} acts */
export function failingRunButton({ learn: { course, exercise } }, acts) {
  const numbers = course === null ? [] : numbersOf(course, hasUnpassedDraft);
  if (course === null || numbers.length === 0) return nothing;
  const number = numbers.includes(exercise) ? exercise : numbers[0];
  return html`<button class="link" data-action="find-failing-run"
    @click=${() => findFailingRun(acts, course, number)}>${texts.findRun(number)}</button>`;
}

/** @param {Acts} acts @param {NonNullable<Sandbox["answersError"]>} error */
export function errorButton(acts, error) {
  const [, number, , line] = PLACE.exec(error.message) ?? [];
  const label = line ? texts.goToLine(line) : number ? texts.goToExercise(Number(number)) : texts.backToCode;
  return html`<button class="primary" data-action="go-to-error" @click=${() => openError(acts, error)}>${label}</button>`;
}

/** @param {Acts} acts @param {NonNullable<Sandbox["answersError"]>} failed */
function openError(acts, { message, recipe: started }) {
  const [, number, name, line] = PLACE.exec(message) ?? [];
  // The editor marks the line of a message that starts with it. After an edit, that may be another line.
  const isMarked = line && answersOf(started)?.[name] === draftOf(name);
  const error = isMarked ? message.replace(PLACE, `Line ${line}`) : message;
  focusEditor();
  acts.update((now) => checkChanged(writing(now, Number(number ?? now.learn.exercise)), { error }));
}
