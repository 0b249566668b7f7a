// The student's code for the exercises: the drafts in the editors, and which of them have not passed.

/** @import {Course, Exercise} from "./write.js" */

import { codeOf, exerciseId, passedDraftOf, resultOf, solutionOf } from "../state/progress.js";

/** Return the code in an exercise's editor, whether it has passed or not. @param {string} name */
export const draftOf = (name) => codeOf(name) ?? solutionOf(name) ?? "";

/** Return the code with which the student passed each exercise, by name. @param {Course} course @returns {Record<string, string>} */
export const solutions = ({ exercises }) =>
  Object.fromEntries(exercises.map(({ name }) => [name, solutionOf(name)]).filter(([, code]) => code !== null));

/** Return whether an editor has code that has failed, or that was never checked. @param {Exercise} exercise */
export const hasUnpassedDraft = ({ name, starter }) =>
  ["", starter, solutionOf(name), passedDraftOf(name)].every((other) => other?.trim() !== draftOf(name).trim());

/** Return whether an exercise has passed only with a copy of the shown solution. @param {Exercise} exercise */
export const isCopied = ({ name }) => solutionOf(name) !== null && resultOf(exerciseId(name)) === "shown";

/** List the numbers of the exercises that meet a condition. @param {Course} course @param {(one: Exercise) => boolean} condition */
export const numbersOf = ({ exercises }, condition) =>
  exercises.flatMap((exercise, index) => (condition(exercise) ? [index + 1] : []));
