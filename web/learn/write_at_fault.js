// The button that leads from a failed check to the exercise in which the student can correct the mistake.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Course} from "./write.js" */

import { checkChanged } from "../state/learn.js";
import { passedDraftOf, solutionOf } from "../state/progress.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "./words.js";
import { draftOf } from "./write_drafts.js";

const texts = words.write;

/**
 * Render the button, if the result names another exercise than the open one.
 * @param {App} app @param {Acts} acts @param {Course} course
 * @param {Record<string, string>} sources the code that was checked, by exercise
 * @param {(number: number) => void} openExercise
 */
export function atFaultButton({ learn }, acts, course, sources, openExercise) {
  const { answer, atFault } = learn.repair;
  const name = answer?.exercise ?? atFault?.exercise;
  const number = course.exercises.findIndex((one) => one.name === name) + 1;
  if (number === 0 || number === learn.exercise) return nothing;
  const open = () => {
    openExercise(number);
    const ownError = atFault?.error ?? null;
    const result = isInEditor(name, sources[name]) ? { answer, error: ownError } : { error: texts.laterDraft };
    acts.update((now) => checkChanged(now, result));
  };
  return html`<button class="primary" data-at-fault=${name} @click=${open}>${texts.goToExercise(number)} →</button>`;
}

/** Return whether an exercise's editor has the code that was checked. @param {string} name @param {string | undefined} source */
function isInEditor(name, source) {
  const asTyped = source === solutionOf(name) ? passedDraftOf(name) : null;
  return [source, asTyped].some((one) => one?.trimEnd() === draftOf(name).trimEnd());
}
