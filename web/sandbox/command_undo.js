// "Undo" on a challenge's card: removes the current branch's last command, and returns to the event before it.

/** @import {Branch} from "../state/sandbox.js" */
/** @import {Attempts} from "./challenge_attempts.js" */
/** @import {Display} from "./display.js" */
/** @import {Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { beginsLike, canUndo } from "../state/challenges.js";
import { dropped, shownBranch } from "../state/sandbox.js";
import { interrupted } from "../state/playback.js";
import { lengthOf } from "./places.js";
import { sandbox as texts } from "./words.js";

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Runner} dependencies.runner
 * @param {Display} dependencies.display
 * @param {Attempts} dependencies.attempts
 */
export function makeUndoCommand({ store, runner, display, attempts }) {
  const { get, update, set } = store;

  return async function undoCommand() {
    const oldBranch = shownBranch(get());
    if (oldBranch === null || !canUndo(get())) return;
    update((app) => ({ ...interrupted(app), command: { ...app.command, sent: [] } }));
    attempts.hideSolution();
    const recipe = { ...oldBranch.recipe, commands: oldBranch.recipe.commands.slice(0, -1) };
    if (attempts.hasStoredMoves(oldBranch.recipe)) attempts.storeMoves(recipe);
    const { after } = oldBranch.recipe.commands[recipe.commands.length];

    // Without the command that forked it, a branch would only repeat its parent.
    const parent = store.findBranch(oldBranch.parent);
    const isForkingCommand = after <= oldBranch.at + 1;
    if (parent !== undefined && isForkingCommand && beginsLike(parent.recipe, recipe)) {
      set(dropped(get().sandbox, oldBranch.id));
      if (attempts.isSolution(parent.recipe)) set({ help: "solution" });
      display.switchTo(parent, cursorBeforeCommand(parent, after));
      return;
    }

    const computed = await runner.computeBranch(recipe, texts.running, oldBranch);
    const branch = { ...computed.branch, id: oldBranch.id };
    const cursor = cursorBeforeCommand(branch, after);
    store.replaceBranch(branch);
    set({ rest: null });
    display.markSeenUpTo(branch, cursor);
    if (attempts.isOwn(oldBranch.recipe)) attempts.markOwn(recipe);
    display.showResult(branch, cursor, { requestedFrom: oldBranch.id });
  };
}

/** Return the last event before a command. @param {Branch} branch @param {number} after how many events preceded it */
function cursorBeforeCommand(branch, after) {
  return Math.max(Math.min(after, lengthOf(branch)) - 1, 0);
}
