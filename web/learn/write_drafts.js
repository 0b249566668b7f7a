// The student's code for the exercises: the drafts in the editors, and which of them have not passed.

/** @import {Course, Exercise} from "./write.js" */

import { RELEASE } from "../recipe/recipes.js";
import { codeOf, exerciseId, passedDraftOf, recordCode, resultOf, solutionOf } from "../state/progress.js";

/** Return the code in an exercise's editor, whether it has passed or not. @param {string} name */
export const draftOf = (name) => codeOf(name) ?? solutionOf(name) ?? "";

/** Return the code with which the student passed each exercise, by name. @param {Course} course @returns {Record<string, string>} */
export const solutions = ({ exercises }) =>
  Object.fromEntries(exercises.map(({ name }) => [name, solutionOf(name)]).filter(([, code]) => code !== null));

/**
 * Return what an exercise's check depends on: the release, the answer, and the earlier answers with their helpers.
 * @param {Course} course @param {string} name @param {Record<string, string>} sources
 */
function inputsOf({ exercises }, name, sources) {
  const names = exercises.map((exercise) => exercise.name);
  return JSON.stringify([RELEASE, ...names.slice(0, names.indexOf(name) + 1).map((other) => sources[other])]);
}

/** Remember that an exercise has passed with these answers. @param {Course} course @param {string} name @param {Record<string, string>} sources */
export const recordChecked = (course, name, sources) => recordCode(`checked-${name}`, inputsOf(course, name, sources));

/** List the exercises whose check would only be repeated with these answers. @param {Course} course @param {Record<string, string>} sources */
export const checkedExercises = (course, sources) =>
  Object.keys(sources).filter((name) => codeOf(`checked-${name}`) === inputsOf(course, name, sources));

/** Return whether an editor has code that has failed, or that was never checked. @param {Exercise} exercise */
export const hasUnpassedDraft = ({ name, starter }) =>
  ["", starter, solutionOf(name), passedDraftOf(name)].every((other) => other?.trim() !== draftOf(name).trim());

/** Return whether an exercise has passed only with a copy of the shown solution. @param {Exercise} exercise */
export const isCopied = ({ name }) => solutionOf(name) !== null && resultOf(exerciseId(name)) === "shown";

/** List the numbers of the exercises that meet a condition. @param {Course} course @param {(one: Exercise) => boolean} condition */
export const numbersOf = ({ exercises }, condition) =>
  exercises.flatMap((exercise, index) => (condition(exercise) ? [index + 1] : []));
