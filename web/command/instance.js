// Directs a command to the instance that is shown, unless the user has named another one.

/** @import {Step} from "../state/command.js" */

/** The verbs that act in one instance. A message filter without an instance applies to all of them. */
const VERBS_IN_INSTANCE = ["propose", "failpoint", "next_round"];

/** @param {Step} step @param {string | undefined} instance its name or number; without one, the cluster chooses @returns {Step} */
export function inInstance(step, instance) {
  const verb = VERBS_IN_INSTANCE.find((name) => name in step);
  if (verb === undefined || instance === undefined) return step;
  return { ...step, [verb]: { instance, ...step[verb] } };
}
