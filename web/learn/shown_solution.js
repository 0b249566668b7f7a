// Tells a student's own answer from a copy of the solution that the page has shown.

import { recordResult, resultOf } from "../state/progress.js";

/** Remove docstrings, comments and white space, which do not make a copy the student's own. @param {string} source */
const bareCode = (source) => source.replace(/""".*?"""|#[^\n]*|\s/gs, "");

/**
 * Record that code has passed. A copy of the shown solution leaves the result at "shown".
 * @param {string} id as for `resultOf` @param {string} source @param {string} solution
 */
export function recordPass(id, source, solution) {
  const isCopy = resultOf(id) === "shown" && bareCode(source) === bareCode(solution);
  if (!isCopy) recordResult(id, "solved");
}
