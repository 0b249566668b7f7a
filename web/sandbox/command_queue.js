// Queues the user's commands, because each builds on the recipe of the one before it. The cursor may move while a
// command waits, so the queue records at once which event the command is meant for.
//
// While the details view plays a command's result, the next command is meant for the end of the run. Otherwise two
// quick commands would create an unwanted branch.

/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Branch} from "../state/sandbox.js" */
/** @import {CommandRequest, Outcome} from "./command_apply.js" */
/** @import {Display} from "./display.js" */
/** @import {SandboxStore} from "./store.js" */

import { positionOf, runOf } from "../recipe/positions.js";
import { isStaged } from "../state/app.js";
import { atEnd, currentBranch, goesOn, inTurn } from "../state/sandbox.js";
import { interrupted, isPlaying } from "../state/playback.js";
import { afterOf, lengthOf } from "./places.js";
import { kept } from "./recipe.js";
import { sandbox as texts } from "./words.js";

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Display} dependencies.display
 * @param {(request: CommandRequest) => Promise<Outcome>} dependencies.applyCommand
 */
export function makeCommandQueue({ store, display, applyCommand }) {
  const { get, update } = store;
  /** Resolves when the last queued task has finished. @type {Promise<unknown>} */
  let lastTask = Promise.resolve();

  /**
   * Run a task after all earlier ones have finished, even if they failed.
   * @template T @param {() => Promise<T>} task @returns {Promise<T>}
   */
  function enqueue(task) {
    const result = lastTask.then(task);
    lastTask = result.catch(() => {});
    return result;
  }

  /**
   * Queue a command.
   * @param {Step} step
   * @param {number} [moment] the event that the command applies to; by default the one at the cursor
   * @returns {Promise<Outcome>}
   */
  function command(step, moment) {
    const app = get();
    const branch = currentBranch(app.sandbox);
    if (branch === null) return Promise.resolve({ ok: false, sentence: texts.wantsSandbox });
    const cursor = positionOf(app, moment);
    const isAtEnd = moment === undefined ? atEnd(app) : afterOf(branch, cursor) >= lengthOf(branch);
    // Stop playback, which would move away from the event that the command applies to.
    if (!isAtEnd) update(interrupted);
    const isAtLatestFork = cursor === positionOf(app) && inTurn(app);
    const joinsBranch = isAtLatestFork || canReplaceLaterEvents(app, branch, cursor);
    const request = { step, branch, cursor, isAtEnd, joinsBranch, wasPlayingToEnd: goesOn(app) };

    return enqueue(async () => {
      const outcome = await applyCommand(request);
      // A refused command changes nothing, so the playback that it stopped continues.
      if (!outcome.ok && isPlaying(app) && isStaged(get()) && runOf(get().timeline) === runOf(branch.timeline)) {
        display.playToEnd(branch);
      }
      return outcome;
    });
  }

  /**
   * Whether a command on the stage can replace a branch's later events instead of forking it.
   * It can if the user has seen none of them, and no earlier command would be lost.
   * @param {App} app @param {Branch} branch @param {number} cursor
   */
  function canReplaceLaterEvents(app, branch, cursor) {
    const keepsAllCommands = kept(branch, afterOf(branch, cursor)).length === branch.recipe.commands.length;
    return isStaged(app) && display.isUnseenAfter(branch, cursor) && keepsAllCommands;
  }

  return { command, enqueue };
}
