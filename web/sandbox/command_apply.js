// Applies one command: adds it to a branch's recipe, computes the new run, and shows the command's effect.
// A command at the end of a branch extends that branch. A command at an earlier event usually forks it.

/** @import {Step} from "../state/command.js" */
/** @import {Branch} from "../state/sandbox.js" */
/** @import {Attempts} from "./challenge_attempts.js" */
/** @import {Display} from "./display.js" */
/** @import {Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { positionOf } from "../recipe/positions.js";
import { isStaged } from "../state/app.js";
import { divergence, goesOn, sharedLines } from "../state/sandbox.js";
import { afterOf, lengthOf, seenAt } from "./places.js";
import { forked, isByHand } from "./recipe.js";
import { sandbox as texts } from "./words.js";

/**
 * @typedef {object} CommandRequest a command, and what the user saw when they gave it
 * @property {Step} step
 * @property {Branch} branch the branch that was shown; an earlier command may have replaced it since
 * @property {number} cursor the event that the command applies to
 * @property {boolean} isAtEnd whether the command is meant for the end of the run instead
 * @property {boolean} joinsBranch whether a command before the end changes the branch instead of forking it
 * @property {boolean} wasPlayingToEnd whether the result of an earlier command was being played
 */

/**
 * @typedef {object} Target where a command is inserted, once all earlier commands have been applied
 * @property {Branch} parent
 * @property {number} after the number of the parent's events to keep
 * @property {boolean} forks whether the result is a new branch; otherwise it replaces the parent
 */

/** @typedef {{ok: boolean, sentence: string}} Outcome whether a command was applied, and a message for the user */

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Runner} dependencies.runner
 * @param {Display} dependencies.display
 * @param {Attempts} dependencies.attempts
 */
export function makeApplyCommand({ store, runner, display, attempts }) {
  const { get, set, findBranch } = store;

  /** @param {CommandRequest} request @returns {Promise<Outcome>} */
  async function applyCommand(request) {
    const target = findTarget(request);
    if (target === null) return { ok: false, sentence: texts.gone };
    const { parent, after, forks } = target;
    if (forks && !store.canAddBranch()) return { ok: false, sentence: texts.tooManyBranches };

    // A command that was queued earlier may have changed the events before `after`, so that the two versions of the
    // branch share fewer events than that. In that case, fork the version that the user saw.
    const sharedCount = forks ? sharedLines(parent.text, request.branch.text, after) : after;
    const recipe = forked(sharedCount < after ? request.branch : parent, after, request.step);
    const origin = forks
      ? { name: texts.branch(get().sandbox.branches.length), parent: parent.id, at: sharedCount - 1 }
      : parent;
    const { branch, refused } = await runner.computeBranch(recipe, forks ? texts.forking : texts.running, origin);

    const refusal = refused.find(({ command }) => command === recipe.commands.length - 1);
    if (refusal !== undefined) return { ok: false, sentence: refusal.sentence };
    // The user may have deleted the parent, or opened another run, while the engine worked.
    if (findBranch(parent.id) === undefined) return { ok: false, sentence: texts.gone };
    attempts.recordCommand(parent, recipe);
    storeAndShow(forks ? branch : { ...branch, id: parent.id }, request, target);
    return { ok: true, sentence: texts.wentOn(lengthOf(branch), branch.stopped) };
  }

  /**
   * Decide where to insert a command. If an earlier command has forked at the same event, this one joins that fork.
   * @param {CommandRequest} request @returns {Target | null} null if the branch no longer exists
   */
  function findTarget({ branch, cursor, isAtEnd, joinsBranch }) {
    const { turn: latestFork } = get().sandbox;
    if (!isAtEnd && latestFork !== null && latestFork.from === branch.id && latestFork.given === cursor) {
      const fork = findBranch(latestFork.branch);
      if (fork !== undefined) return { parent: fork, after: afterOf(fork, latestFork.cursor), forks: false };
    }
    const parent = findBranch(branch.id);
    if (parent === undefined) return null;
    if (isAtEnd) return { parent, after: lengthOf(parent), forks: false };
    return { parent, after: afterOf(branch, cursor), forks: !joinsBranch };
  }

  /**
   * Store the branch that a command has produced, and show the command's effect.
   * @param {Branch} branch @param {CommandRequest} request @param {Target} target
   */
  function storeAndShow(branch, request, { parent, after, forks }) {
    // The first event that the command changed. Events that were already in progress come before it.
    const firstChange = Math.max(after, forks ? branch.divergence : divergence(parent.text, branch.text));
    const isManual = isByHand(branch.recipe);
    // With manual delivery, go to the end, where the held messages are listed.
    const effectAt = isManual ? lengthOf(branch) - 1 : seenAt(branch.timeline, firstChange);
    // Check this first, because storing the branch moves the end.
    const hasUserLeftEnd = request.isAtEnd && display.hasUserLeftEnd(request.cursor);

    if (forks) store.addBranch(branch);
    else store.replaceBranch(branch);
    display.markSeenUpTo(branch, effectAt);

    const options = { requestedFrom: parent.id, slot: isManual ? nextActiveSlot(branch, firstChange) : null };
    if (!request.isAtEnd) {
      if (!display.showResult(branch, effectAt, options)) return;
      // While the cursor stays here, further commands join the same branch.
      set({ turn: { branch: branch.id, cursor: positionOf(get()), from: request.branch.id, given: request.cursor } });
      // The details view waits here for further commands; the stage shows the result at once.
      if (isStaged(get()) && !isManual) display.playToEnd(branch);
    } else if (hasUserLeftEnd) {
      // Keep the earlier event and the slot that the user is looking at.
      display.showResult(branch, positionOf(get()), { ...options, slot: get().timeline?.multi?.slot });
    } else {
      // Do not skip events that playback has yet to show.
      const isPlayingToEnd = request.wasPlayingToEnd || goesOn(get());
      const cursor = isPlayingToEnd ? Math.min(positionOf(get()), effectAt) : effectAt;
      if (display.showResult(branch, cursor, options) && !isManual) display.playToEnd(branch);
    }
  }

  /**
   * Return the next Multi-Paxos slot with any activity, or else the current one; null in a single-decree run.
   * @param {Branch} branch @param {number} from the position at which to start looking
   */
  function nextActiveSlot({ timeline }, from) {
    const multi = runner.multiModule();
    if (!timeline.multi || multi === null) return null;
    return multi.slotFrom(timeline.multi.run.log, from) ?? get().timeline?.multi?.slot ?? null;
  }

  return applyCommand;
}
