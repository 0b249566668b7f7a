// Builds the run that "Show me" plays from a challenge's solution.

/** @import {Branch, Recipe} from "../state/sandbox.js" */
/** @import {Challenge} from "../state/challenges.js" */

import { lengthOf } from "./places.js";
import { eventsOfKind, kindAt } from "../recipe/positions.js";
import { forked } from "./recipe.js";

/** After the last of these events, single-decree nodes only repeat their status queries and Learn messages. */
const PROGRESS = /^(fault|propose|prepare|promise|accept|accepted|nack|value)_/;

/** Count the events of a run that are worth watching before the next command. @param {Branch} branch */
function watchedCount(branch) {
  const { timeline, given } = branch;
  let count = lengthOf(branch);
  if (timeline.multi) return count;
  // A proposer without a majority retries many times, and one timeout is enough to show that.
  const timeouts = eventsOfKind(timeline, "timeout_fired").filter(({ line }) => line.timer === "patience");
  const timeout = timeouts.find(({ at }) => at > given[given.length - 1]);
  if (timeout !== undefined) return timeout.at + 1;
  while (count > 1 && !PROGRESS.test(kindAt(timeline, count - 1))) count -= 1;
  return count;
}

/**
 * Append the solution's steps to the challenge's recipe, each after the previous one has had its effect.
 * @param {Challenge} challenge @param {(recipe: Recipe) => Promise<Branch>} compute
 * @returns {Promise<{recipe: Recipe, from: number}>} `from` is the last event before the first step
 */
export async function solvedRecipe({ recipe: initial, solution: [first, ...others] }, compute) {
  const start = await compute(initial);
  let recipe = forked(start, lengthOf(start), first);
  for (const step of others) {
    const branch = await compute(recipe);
    recipe = forked(branch, watchedCount(branch), step);
  }
  return { recipe, from: lengthOf(start) - 1 };
}
