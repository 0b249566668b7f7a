// Turns a recipe into a branch: has an engine simulate the recipe, and parses the log that it returns.

/** @import {Catalogue} from "../log/types.d.ts" */
/** @import {Branch, Recipe, SavedRun} from "../state/sandbox.js" */
/** @import {SandboxStore} from "./store.js" */

import { openShort } from "../open/log.js";
import { loadMulti } from "../open/protocol.js";
import { answersOf } from "../recipe/own_code.js";
import { divergence, measured } from "../state/sandbox.js";
import { makeAnswersEngine } from "./answers_engine.js";

/** @typedef {Pick<Branch, "name" | "parent" | "at">} Origin a branch's name, its parent, and where it was forked */

/**
 * @typedef {object} Computed
 * @property {Branch} branch
 * @property {{command: number, sentence: string}[]} refused the index of each command that the engine refused, and why
 */

/** @typedef {ReturnType<typeof makeRunner>} Runner */

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {() => Promise<any>} dependencies.engine returns the engine for the built-in code, and starts it if necessary
 * @param {() => Catalogue} dependencies.catalogue
 */
export function makeRunner({ store, engine, catalogue }) {
  const answersEngine = makeAnswersEngine(store.set);
  // The browser's history and saved runs keep IDs from before a reload, so new IDs must differ from those.
  let lastBranchId = Date.now();
  /** @type {Awaited<ReturnType<typeof loadMulti>> | null} */
  let multiModule = null;

  /**
   * Return the engine for a recipe. A student's own code runs in a separate engine.
   * @param {Recipe | null} recipe @returns {Promise<any>}
   */
  async function engineFor(recipe) {
    // The built-in engine shows the progress of Python's download, which the other one then finds in the cache.
    const builtInEngine = await engine();
    return answersOf(recipe) ? answersEngine : builtInEngine;
  }

  /**
   * Compute the run of a recipe. The caller decides whether to keep and show the branch.
   * @param {Recipe} recipe
   * @param {string | null} busy the status text to show meanwhile; null to work in the background
   * @param {Origin} origin
   * @returns {Promise<Computed>}
   */
  async function computeBranch(recipe, busy, { name, parent, at }) {
    if (busy !== null) store.set({ busy });
    try {
      const result = await (await engineFor(recipe)).run(recipe);
      const { timeline, meta } = await openShort(catalogue(), filesOf(result), name);
      if (timeline.multi) multiModule = await loadMulti();
      const parentBranch = store.findBranch(parent);
      lastBranchId += 1;
      const branch = {
        id: lastBranchId,
        name,
        parent,
        at,
        timeline,
        meta,
        // The engine infers the release of an old link. Forks and new links must keep it.
        recipe: result.release && !recipe.release ? { ...recipe, release: result.release } : recipe,
        text: result.lines,
        stopped: result.stopped_why,
        held: result.held,
        closing: result.closing,
        scenario: result.scenario,
        faults: result.faults,
        given: result.given,
        stood: result.stood,
        finished: result.finished,
        scenarioWhy: result.scenario_why ?? "",
        divergence: parentBranch === undefined ? -1 : divergence(parentBranch.text, result.lines),
      };
      return { branch, refused: result.refused };
    } finally {
      if (busy !== null) store.set({ busy: null });
    }
  }

  /**
   * Compute all branches of a run from before a reload. They keep their IDs.
   * @param {SavedRun} run @param {string} busy the status text to show meanwhile @returns {Promise<Computed[]>}
   */
  async function computeSaved(run, busy) {
    /** @type {Computed[]} */
    const results = [];
    for (const saved of run.branches) {
      const { branch, refused } = await computeBranch(saved.recipe, busy, saved);
      const earlier = results.map((result) => result.branch);
      results.push({ branch: measured({ ...branch, id: saved.id }, earlier), refused });
    }
    return results;
  }

  return {
    engineFor,
    computeBranch,
    computeSaved,
    /** Return the code for Multi-Paxos runs, or null until such a run has been computed. */
    multiModule: () => multiModule,
  };
}

/** Arrange an engine's result as the files of a saved run, so that the same code can read it. @param {any} result */
function filesOf(result) {
  const files = new Map([["events.jsonl", result.lines]]);
  for (const name of ["run", "verdict", "why"]) {
    if (result[name]) files.set(`${name}.json`, JSON.stringify(result[name]));
  }
  return files;
}
