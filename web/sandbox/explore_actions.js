// "Explore from here": runs the model checker from the current event, and opens its counterexample.

/** @import {Acts} from "../state/actions.js" */
/** @import {Branch, Recipe, Sandbox} from "../state/sandbox.js" */

import { answersOf, withAnswers } from "../recipe/own_code.js";
import { drawn } from "../utils/field.js";
import { sentenceOf } from "../state/actions.js";
import { boundsOf } from "./explore.js";
import { shownBranch } from "../state/sandbox.js";
import { sandbox as texts } from "./words.js";

/**
 * @typedef {object} ControllerActs the sandbox's actions that are used here
 * @property {(part: Partial<Sandbox>) => void} set
 * @property {(recipe: Recipe | null) => Promise<any>} engineFor
 * @property {(parent: Branch, recipe: Recipe, after: number, as: {name: string, seen: (branch: Branch) => number}) => Promise<void>} turn
 * @property {(recipe: Recipe) => Promise<void>} open
 */

/** @param {Pick<Acts, "get" | "trouble"> & ControllerActs} act */
export function makeWays({ get, trouble, engineFor, set, turn, open }) {
  /** The recipe of the latest search. @type {Recipe | null} */
  let explored = null;

  async function explore() {
    const app = get();
    const branch = shownBranch(app);
    if (app.timeline === null) return;
    explored = app.recipe;
    set({ busy: texts.exploring, whatif: null });
    try {
      const at = app.cursor + 1;
      const bounds = boundsOf(app.sandbox.form);
      const request = { ...(app.recipe === null ? { jsonl: app.timeline.core.merged ?? (await app.timeline.text()), run: app.meta } : { recipe: app.recipe }), at, ...bounds };
      const answer = await (await engineFor(app.recipe)).whatif(request);
      if (answer.branch) answer.branch.recipe = withAnswers(answer.branch.recipe, answersOf(app.recipe));
      set({ busy: null, whatif: { log: app.timeline.core, bounds, at: app.cursor, branch: branch?.id ?? -1, answer } });
      // The result appears below the button, which may be outside the visible part of the panel.
      void drawn().then(() => document.querySelector(".explore .answer")?.scrollIntoView({ block: "nearest" }));
    } catch (error) {
      set({ busy: null });
      // An error in the student's answers has its own notice.
      if (!(/** @type {any} */ (error).cancelled) && !answersOf(app.recipe)) trouble(sentenceOf(error));
    }
  }

  /** Open the counterexample as a branch, or as a new run if the log has no recipe. */
  function take() {
    const { whatif, branches } = get().sandbox;
    /** @type {{recipe: Recipe, after: number} | null | undefined} */
    const way = whatif?.answer.branch;
    if (whatif === null || !way) return;
    const parent = branches.find((one) => one.id === whatif.branch);
    if (parent === undefined || way.after === 0) return void open(way.recipe);
    void turn(parent, way.recipe, way.after, { name: texts.wayName, seen: (branch) => Math.min(way.after, branch.timeline.length - 1) });
  }

  return { explore, take, cancel: () => void engineFor(explored).then((one) => one.cancel()) };
}
