// The actions of the buttons on a challenge's card. challenge_card.js draws the card.

/** @import {Part} from "../learn/progress.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Challenge} from "../state/challenges.js" */
/** @import {Recipe} from "../state/sandbox.js" */
/** @import {Attempts} from "./challenge_attempts.js" */
/** @import {ChallengeActs} from "./challenge_card.js" */
/** @import {Display} from "./display.js" */
/** @import {Opener} from "./opener.js" */
/** @import {Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { sentenceOf } from "../state/actions.js";
import { rememberFirstClosed, rememberOwnRun } from "../state/challenges.js";
import { guided, learned } from "../state/learn.js";
import { shownBranch } from "../state/sandbox.js";
import { partAfter } from "./challenge_card.js";
import { solvedRecipe } from "./challenge_solution.js";
import { FIRST_BRANCH } from "./opener.js";
import { sandbox as texts } from "./words.js";

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Runner} dependencies.runner
 * @param {Display} dependencies.display
 * @param {Attempts} dependencies.attempts
 * @param {Opener} dependencies.opener
 * @param {() => Promise<void>} dependencies.undo removes the last command
 * @param {(part: Part) => void} dependencies.openCoursePart
 * @param {Acts["trouble"]} dependencies.showError
 * @returns {ChallengeActs}
 */
export function makeChallengeActions({ store, runner, display, attempts, opener, undo, openCoursePart, showError }) {
  const { get, update, set } = store;
  const report = (/** @type {unknown} */ error) => showError(sentenceOf(error));

  /** Play a challenge's solution in a new run. @param {Challenge} challenge */
  async function showSolution(challenge) {
    const isLatest = opener.beginRequest();
    /** @param {Recipe} recipe */
    const compute = async (recipe) => (await runner.computeBranch(recipe, texts.running, FIRST_BRANCH)).branch;
    const { recipe, from } = await solvedRecipe(challenge, compute);
    if (!isLatest() || get().mode !== "sandbox") return;
    await opener.open(recipe, from);
    const branch = shownBranch(get());
    if (branch?.recipe !== recipe) return;
    attempts.markSolution(challenge, recipe);
    set({ help: "solution", challenge: challenge.guide === null });
    display.playToEnd(branch);
  }

  return {
    undo: () => void undo().catch(report),
    next: (challenge) => openCoursePart(partAfter(challenge)),
    /** Open or close the hint. */
    hint: () => set({ help: get().sandbox.help === "hint" ? null : "hint" }),
    show: (challenge) => void showSolution(challenge).catch(report),
    restart({ recipe }) {
      attempts.storeMoves({ commands: [] });
      rememberOwnRun(false);
      void opener.open(recipe);
    },
    /** Switch between all controls and only those that the challenge needs. */
    controls: ({ id }) => set({ allControlsIn: get().sandbox.allControlsIn === id ? "" : id }),
    /** Continue the playback. */
    resume() {
      const branch = shownBranch(get());
      if (branch !== null) display.playToEnd(branch);
      document.getElementById("challenge-title")?.focus();
    },
    /** Return to the lesson or tour that offers the challenge. */
    back: ({ guide }) => guide && update((app) => guided(app, guide.page, guide.id, guide.place)),
    close({ guide }) {
      if (guide === null) rememberFirstClosed();
      update((app) => learned(app, { challenge: "" }));
      set({ challenge: false });
      /** @type {HTMLElement | null} */ (document.querySelector(".toolbar button"))?.focus();
    },
  };
}
