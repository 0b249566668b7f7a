// The actions on the current run's branches: add, show, rename, delete and restore. branches.js draws the list.

/** @import {Acts} from "../state/actions.js" */
/** @import {Branch, Recipe} from "../state/sandbox.js" */
/** @import {Display} from "./display.js" */
/** @import {Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { positionOf, runOf } from "../recipe/positions.js";
import { sentenceOf } from "../state/actions.js";
import { currentBranch, deleted, restored } from "../state/sandbox.js";
import { drawn, focusField } from "../utils/field.js";
import { afterOf, lengthOf } from "./places.js";
import { rewound } from "./recipe.js";
import { sandbox as texts } from "./words.js";

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Runner} dependencies.runner
 * @param {Display} dependencies.display
 * @param {Acts["go"]} dependencies.moveCursor
 * @param {Acts["announce"]} dependencies.announce
 * @param {Acts["trouble"]} dependencies.showError
 */
export function makeBranchActions({ store, runner, display, moveCursor, announce, showError }) {
  const { get, update, set } = store;

  /**
   * Compute a recipe, and show its run as a new branch of `parent`.
   * @param {Branch} parent @param {Recipe} recipe @param {number} after the number of events that they share
   * @param {{name: string, seen: (branch: Branch) => number}} options `seen` returns the event to show
   */
  async function add(parent, recipe, after, { name, seen }) {
    if (!store.canAddBranch()) return showError(texts.tooManyBranches);
    try {
      const origin = { name, parent: parent.id, at: after - 1 };
      const { branch, refused } = await runner.computeBranch(recipe, texts.forking, origin);
      if (store.findBranch(parent.id) === undefined) return;
      if (refused.length > 0) announce(refused[0].sentence);
      store.addBranch(branch);
      display.showResult(branch, seen(branch), { requestedFrom: parent.id, slot: get().timeline?.multi?.slot });
    } catch (error) {
      showError(sentenceOf(error));
    }
  }

  /** Fork at the cursor with manual delivery, so that the messages in flight there can be delivered one by one. */
  function rewind() {
    const parent = currentBranch(get().sandbox);
    if (parent === null) return;
    const after = afterOf(parent, positionOf(get()));
    void add(parent, rewound(parent, after), after, {
      name: texts.branch(get().sandbox.branches.length),
      seen: (branch) => lengthOf(branch) - 1,
    });
  }

  /** Delete a branch. If it was on the screen, show the one that takes its place. @param {number} id */
  function drop(id) {
    set(deleted(get().sandbox, id));
    const branch = currentBranch(get().sandbox);
    if (branch !== null && runOf(branch.timeline) !== runOf(get().timeline)) display.switchTo(branch);
    // The pressed button is gone.
    void drawn().then(() => document.getElementById("restore-branch")?.focus({ preventScroll: true }));
  }

  /** Restore the branch that was deleted last, and show it. */
  function restore() {
    const [latest] = get().sandbox.deleted;
    if (latest === undefined) return;
    if (!store.canAddBranch()) return showError(texts.tooManyBranches);
    set(restored(get().sandbox));
    display.switchTo(latest.branch);
  }

  /** Open the field for a branch's new name, or close it. @param {number | null} id */
  function naming(id) {
    set({ naming: id });
    if (id !== null) focusField(".branch-name");
  }

  /** Rename a branch, unless the name is blank. @param {number} id @param {string} typedName */
  function rename(id, typedName) {
    const name = typedName.trim();
    const renamed = (/** @type {Branch} */ branch) => (branch.id === id && name !== "" ? { ...branch, name } : branch);
    set({ naming: null, branches: get().sandbox.branches.map(renamed) });
    // Exports are named after the run that is shown.
    if (id === get().sandbox.current && name !== "")
      update((app) => ({ ...app, name, source: { kind: "sandbox", name } }));
  }

  /** Go to a position of the current branch, even if it is in another slot. @param {number} position */
  function go(position) {
    const branch = currentBranch(get().sandbox);
    if (branch?.timeline.multi) display.switchTo(branch, position);
    else moveCursor(position);
  }

  return { add, rewind, show: display.switchTo, drop, restore, naming, rename, go };
}
