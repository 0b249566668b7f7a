// The check of one exercise, started from its editor or from the sandbox.

/** @import {Acts} from "../state/actions.js" */
/** @import {Task} from "./workbench.js" */
/** @import {Course, Exercise} from "./write.js" */

import { writing } from "../state/learn.js";
import { exerciseId, recordResult, recordSolution, solutionOf, WRITE_KEY } from "../state/progress.js";
import { focusEditor } from "./editor.js";
import { recordPass } from "./shown_solution.js";
import { runCheck } from "./workbench.js";
import { draftOf, isCopied, recordChecked, solutions } from "./write_drafts.js";
import { openViolation } from "./write_run.js";

/** Return the check of an exercise, which also records a pass. @param {Course} course @param {Exercise} exercise @returns {Task["check"]} */
export const checkOf = (course, exercise) => async (engine, source, signal, onCheck) => {
  const { name, solution } = exercise;
  const others = solutions(course);
  const found = await engine.exercise(name, source, others, signal, onCheck);
  if (found.passed) {
    recordSolution(name, found.source, source);
    recordChecked(course, name, { ...others, [name]: found.source });
    recordPass(exerciseId(name), source, solution);
  }
  if (course.exercises.every((one) => solutionOf(one.name) !== null)) {
    recordResult(WRITE_KEY, course.exercises.some(isCopied) ? "shown" : "solved");
  }
  return found;
};

/** Open and check an exercise, and show the run that fails if there is one. @param {Acts} acts @param {Course} course @param {number} number */
export async function findFailingRun(acts, course, number) {
  const exercise = course.exercises[number - 1];
  focusEditor();
  acts.update((now) => writing(now, number));
  const answer = await runCheck(acts, () => draftOf(exercise.name), checkOf(course, exercise));
  if (answer?.violation) await openViolation(acts, answer.violation);
}
