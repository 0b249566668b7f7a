// The check of one exercise, started from its editor or from the sandbox.

/** @import {Acts} from "../state/actions.js" */
/** @import {Task} from "./workbench.js" */
/** @import {Course} from "./write.js" */

import { writing } from "../state/learn.js";
import { recordResult, recordSolution, solutionOf, WRITE_KEY } from "../state/progress.js";
import { focusEditor } from "./editor.js";
import { runCheck } from "./workbench.js";
import { draftOf, solutions } from "./write_drafts.js";
import { openViolation } from "./write_run.js";

/** Return the check of an exercise, which also records a pass. @param {Course} course @param {string} name @returns {Task["check"]} */
export const checkOf = (course, name) => async (engine, source, signal, onCheck) => {
  const found = await engine.exercise(name, source, solutions(course), signal, onCheck);
  if (found.passed) recordSolution(name, found.source, source);
  if (course.exercises.every((one) => solutionOf(one.name) !== null)) recordResult(WRITE_KEY, "solved");
  return found;
};

/** Open and check an exercise, and show the run that fails if there is one. @param {Acts} acts @param {Course} course @param {number} number */
export async function findFailingRun(acts, course, number) {
  const { name } = course.exercises[number - 1];
  focusEditor();
  acts.update((now) => writing(now, number));
  const answer = await runCheck(acts, () => draftOf(name), checkOf(course, name));
  if (answer?.violation) await openViolation(acts, answer.violation);
}
