// Keeps a challenge's open hint up to date: searches for the steps that reach the goal after the student's moves.

/** @import {App} from "../state/app.js" */
/** @import {Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { positionOf } from "../recipe/positions.js";
import { shownChallenge } from "../state/challenges.js";
import { shownBranch } from "../state/sandbox.js";
import { remainingSteps } from "./challenge_solution.js";
import { isByHand, kept } from "./recipe.js";

/** The runs of a search are never shown, so they need no name or parent. */
const NO_ORIGIN = { name: "", parent: null, at: -1 };

/**
 * Start a search if the moves before the cursor have changed, and store its result in `sandbox.advice`.
 * @param {App} app the state that was just rendered @param {SandboxStore} store @param {Runner} runner
 */
export async function updateHint(app, { get, set }, runner) {
  const challenge = shownChallenge(app);
  const branch = shownBranch(app);
  const commands = branch !== null && app.sandbox.help === "hint" ? kept(branch, positionOf(app) + 1) : [];
  const { advice } = get().sandbox;
  if (
    !challenge ||
    branch === null ||
    // The hint is closed, or the student has made no move.
    commands.length <= challenge.recipe.commands.length
  ) {
    if (advice !== null) set({ advice: null });
    return;
  }
  if (advice?.branch === branch && advice.count === commands.length) return;

  const search = { branch, count: commands.length, steps: undefined };
  const isLatest = () => get().sandbox.advice === search;
  set({ advice: search });
  const steps = await remainingSteps(challenge, { ...branch.recipe, commands }, async (recipe) =>
    // With manual delivery, the solution's messages would never arrive.
    isLatest() && !isByHand(recipe) ? runner.computeBranch(recipe, null, NO_ORIGIN) : null,
  );
  if (isLatest()) set({ advice: { ...search, steps } });
}
