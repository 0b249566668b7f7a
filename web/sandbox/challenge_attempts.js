// Tracks which runs are the student's own attempts at a challenge, and stores their moves and results in the browser.
// A run that comes from a link or from "Show me" must not count as solving the challenge.

/** @import {App} from "../state/app.js" */
/** @import {Moves} from "../state/progress.js" */
/** @import {Branch, Recipe} from "../state/sandbox.js" */
/** @import {SandboxStore} from "./store.js" */

import { equal } from "../log/lines.js";
import { positionOf } from "../recipe/positions.js";
import { beginsLike, challengeOf, isFormerRun, shownChallenge, solvedAt } from "../state/challenges.js";
import { movesOf, recordMoves, recordResult } from "../state/progress.js";
import { shownBranch } from "../state/sandbox.js";

/** @typedef {ReturnType<typeof makeAttempts>} Attempts */

/** @param {SandboxStore} store */
export function makeAttempts({ get, set }) {
  /** The student's own recipes, until they are recorded as solved. @type {WeakSet<Recipe>} */
  const ownRecipes = new WeakSet();
  /** The recipes of "Show me". @type {WeakSet<Recipe>} */
  const solutionRecipes = new WeakSet();

  /** Store the moves of the current challenge, so that a later visit continues after them. @param {Moves} moves */
  function storeMoves(moves) {
    const guide = shownChallenge(get())?.guide;
    if (guide && !isFormerRun(get())) recordMoves(guide.id, moves);
  }

  /** Whether a recipe's commands are the stored moves of the current challenge. @param {Recipe} recipe */
  function hasStoredMoves({ commands }) {
    const guide = shownChallenge(get())?.guide;
    return guide != null && commands.length > 0 && equal(commands, movesOf(guide.id).commands);
  }

  /**
   * If a lesson is opening its challenge with this recipe, return the recipe with the student's stored moves.
   * @param {Recipe} recipe @returns {Recipe | null} null if there is nothing to resume
   */
  function withStoredMoves(recipe) {
    const challenge = challengeOf(get().learn.challenge);
    const moves = challenge?.guide && challenge.recipe === recipe ? movesOf(challenge.guide.id) : { commands: [] };
    // The moves must run under the release that they were stored with.
    const { release: _current, ...withoutRelease } = recipe;
    const resumed = { ...withoutRelease, ...moves };
    return resumed.commands.length > 0 && beginsLike(resumed, recipe) ? resumed : null;
  }

  /** Close the solution on the challenge's card. */
  function hideSolution() {
    if (get().sandbox.help === "solution") set({ help: null });
  }

  /**
   * Count a command's result as the student's attempt, unless the command only extends someone else's solution.
   * @param {Branch} parent the branch that received the command @param {Recipe} recipe the recipe with the command
   */
  function recordCommand(parent, recipe) {
    const replacesCommand = recipe.commands.length <= parent.recipe.commands.length;
    const isParentUnsolved = solvedAt(get(), parent) === Infinity;
    if (ownRecipes.has(parent.recipe) || replacesCommand || isParentUnsolved) {
      ownRecipes.add(recipe);
      storeMoves(recipe);
      hideSolution();
    }
  }

  /** Record the challenge as solved, once the cursor has reached its goal in an own attempt. @param {App} app */
  function recordIfSolved(app) {
    const recipe = shownBranch(app)?.recipe;
    if (recipe === undefined || !ownRecipes.has(recipe) || solvedAt(app) > positionOf(app)) return;
    // Only once, because the user may reset the progress while this run is open.
    ownRecipes.delete(recipe);
    const guide = shownChallenge(app)?.guide;
    if (guide) recordResult(guide.id, "solved");
  }

  return {
    storeMoves,
    hasStoredMoves,
    withStoredMoves,
    hideSolution,
    recordCommand,
    recordIfSolved,
    markOwn: (/** @type {Recipe} */ recipe) => void ownRecipes.add(recipe),
    isOwn: (/** @type {Recipe} */ recipe) => ownRecipes.has(recipe),
    markSolution: (/** @type {Recipe} */ recipe) => void solutionRecipes.add(recipe),
    isSolution: (/** @type {Recipe} */ recipe) => solutionRecipes.has(recipe),
  };
}
