// Keeps the sandbox's runs across a reload. Only their recipes are stored, in the storage of this tab, and a run is
// computed again when the user returns to it.

/** @import {EarlierRun, SavedBranch, SavedRun} from "../state/sandbox.js" */
/** @import {SandboxStore} from "./store.js" */

import { answersOf, withAnswers } from "../recipe/own_code.js";
import { hasWork, MAX_BRANCHES, MAX_EARLIER_RUNS } from "../state/sandbox.js";
import { keep, kept } from "../utils/storage.js";
import { sandboxView } from "./opener.js";
import { checked } from "./recipe.js";

const KEY = "sandbox-runs";
/** A browser allows about five million characters, which the web UI's other entries need too. */
const LIMIT_CHARS = 2_000_000;

/** Offer the runs from before the reload as earlier runs, and save all runs when the page goes. @param {SandboxStore} store */
export function keepRunsAcrossReloads({ get, set }) {
  set({ earlier: decodeRuns(kept("sessionStorage", KEY) ?? "[]") });

  function save() {
    const { branches, current, challenge, earlier } = get().sandbox;
    const runs = [{ branches, current, challenge, ...sandboxView(get()) }, ...earlier];
    keep("sessionStorage", KEY, encodeRuns(runs.filter(hasWork)));
  }
  window.addEventListener("pagehide", save);
  // A browser may discard a hidden tab without a further event.
  document.addEventListener("visibilitychange", save);
}

/** Encode as many runs as fit. @param {(EarlierRun | SavedRun)[]} runs the latest first */
export function encodeRuns(runs) {
  const texts = [];
  let freeChars = LIMIT_CHARS;
  for (const run of runs) {
    const branches = run.branches.map(({ id, name, parent, at, recipe }) => ({ id, name, parent, at, recipe }));
    // All branches of a run have the same code.
    const text = JSON.stringify({ ...run, branches, answers: answersOf(branches[0].recipe) });
    if (text.length > freeChars) continue;
    freeChars -= text.length;
    texts.push(text);
  }
  return `[${texts.join()}]`;
}

/** Decode the runs. Damaged storage gives none, because it must not stop the page. @param {string} text @returns {SavedRun[]} */
export function decodeRuns(text) {
  try {
    return JSON.parse(text)
      .slice(0, MAX_EARLIER_RUNS + 1)
      .map(decodeRun);
  } catch {
    return [];
  }
}

/** @param {any} stored @returns {SavedRun} */
function decodeRun({ branches: stored, current, challenge, cursor, slot, answers }) {
  /** @type {SavedBranch[]} */
  const branches = [];
  for (const { id, name, parent, at, recipe } of stored.slice(0, MAX_BRANCHES)) {
    const followsParent = parent === null || branches.some((branch) => branch.id === parent);
    if (!followsParent || typeof name !== "string") throw new Error("damaged branch");
    branches.push({ id, name, parent, at, recipe: withAnswers(checked(recipe), answers) });
  }
  if (!branches.some(({ id }) => id === current)) throw new Error("no current branch");
  return { isSaved: true, branches, current, challenge, cursor, slot };
}
