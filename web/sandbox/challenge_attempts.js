// Tracks which runs are the student's own attempts at a challenge, and stores their moves and results in the browser.
// A run that comes from a link or from "Show me" must not count as solving the challenge.

/** @import {App} from "../state/app.js" */
/** @import {Challenge} from "../state/challenges.js" */
/** @import {Moves} from "../state/progress.js" */
/** @import {Branch, Recipe} from "../state/sandbox.js" */
/** @import {SandboxStore} from "./store.js" */

import { equal } from "../log/lines.js";
import { positionOf } from "../recipe/positions.js";
import { beginsLike, challengeOf, isFormerRun, shownChallenge, solvedAt } from "../state/challenges.js";
import { movesOf, recordMoves, recordResult, shownMovesId } from "../state/progress.js";
import { shownBranch } from "../state/sandbox.js";

/** @typedef {ReturnType<typeof makeAttempts>} Attempts */

/** Return the ID under which a challenge's moves are stored. @param {Challenge} challenge */
const storedId = ({ id, guide }) => guide?.id ?? id;

/**
 * Return whether the current branch has the moves that "Show me" played in this browser, and is not the student's own
 * attempt. This goes by the stored moves, so it also holds after a reload or the browser's Back button.
 * @param {App} app @param {Challenge} challenge
 */
export function isShownSolution(app, challenge) {
  const commands = shownBranch(app)?.recipe.commands ?? [];
  const shown = movesOf(shownMovesId(storedId(challenge))).commands;
  // A further command can change the timing of the set-up.
  const steps = (/** @type {Moves["commands"]} */ all) => all.slice(challenge.recipe.commands.length, shown.length);
  const isOwn = equal(commands, movesOf(storedId(challenge)).commands);
  return shown.length > 0 && equal(steps(commands), steps(shown)) && !isOwn;
}

/** @param {SandboxStore} store */
export function makeAttempts({ get, set }) {
  /** The student's own recipes, until they are recorded as solved. @type {WeakSet<Recipe>} */
  const ownRecipes = new WeakSet();
  /** The recipes of "Show me". @type {WeakSet<Recipe>} */
  const solutionRecipes = new WeakSet();

  /** Store the moves of the current challenge, so that a later visit continues after them. @param {Moves} moves */
  function storeMoves(moves) {
    const challenge = shownChallenge(get());
    if (challenge && !isFormerRun(get())) recordMoves(storedId(challenge), moves);
  }

  /** Record that "Show me" has played this recipe. @param {Challenge} challenge @param {Recipe} recipe */
  function markSolution(challenge, recipe) {
    solutionRecipes.add(recipe);
    recordMoves(shownMovesId(storedId(challenge)), recipe);
    if (challenge.guide !== null) recordResult(challenge.guide.id, "shown");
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
    markSolution,
    isSolution: (/** @type {Recipe} */ recipe) => solutionRecipes.has(recipe),
  };
}
