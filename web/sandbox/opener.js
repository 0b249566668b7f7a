// Opens a new run in the sandbox, or returns to an earlier one. If such requests overlap, only the latest is shown.

/** @import {Acts} from "../state/actions.js" */
/** @import {App} from "../state/app.js" */
/** @import {EarlierRun, Recipe, SavedRun} from "../state/sandbox.js" */
/** @import {Attempts} from "./challenge_attempts.js" */
/** @import {Display} from "./display.js" */
/** @import {Computed, Origin, Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { equal } from "../log/lines.js";
import { LoadError } from "../log/loader.js";
import { answersOf, OWN_CLASSES } from "../recipe/own_code.js";
import { positionOf, positionOfEvent } from "../recipe/positions.js";
import { sentenceOf } from "../state/actions.js";
import * as change from "../state/app.js";
import { offersFirstChallenge, shownChallenge } from "../state/challenges.js";
import { broughtBack, currentBranch, replaced } from "../state/sandbox.js";
import { firstMoment, lengthOf } from "./places.js";
import { sandbox as texts } from "./words.js";

/** The origin of a run's first branch, which has no parent. @type {Origin} */
export const FIRST_BRANCH = { name: texts.first, parent: null, at: -1 };

/** @typedef {ReturnType<typeof makeOpener>} Opener */

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Runner} dependencies.runner
 * @param {Display} dependencies.display
 * @param {Attempts} dependencies.attempts
 * @param {Acts["trouble"]} dependencies.showError
 */
export function makeOpener({ store, runner, display, attempts, showError }) {
  const { get, update, set } = store;
  let requestCount = 0;

  /** Supersede all earlier requests for a run. @returns {() => boolean} whether this request is still the latest */
  function beginRequest() {
    requestCount += 1;
    const request = requestCount;
    return () => request === requestCount;
  }

  /**
   * Open a new run. The previous run and its branches are kept.
   * @param {Recipe} recipe
   * @param {string | number} [at] the event to show: its ID or its position
   * @param {string} [slotName] the slot to show, in a Multi-Paxos run
   */
  function open(recipe, at, slotName) {
    return openWith(recipe, async () => {
      const computed = await runner.computeBranch(recipe, texts.running, FIRST_BRANCH);
      return () => {
        const sandbox = replaced(get().sandbox, computed.branch, sandboxView(get()).cursor);
        set({ ...sandbox, challenge: offersFirstChallenge(recipe) });
        showNewRun(recipe, computed, at, slotName);
      };
    });
  }

  /** Open a run from before a reload, with all its branches. @param {SavedRun} run */
  function restore(run) {
    const place = run.branches.findIndex(({ id }) => id === run.current);
    const { recipe } = run.branches[place];
    return openWith(recipe, async () => {
      const results = await runner.computeSaved(run, texts.running);
      return () => {
        const branches = results.map(({ branch }) => branch);
        set(broughtBack(get().sandbox, run, branches, sandboxView(get()).cursor));
        showNewRun(recipe, results[place], run.cursor, run.slot);
      };
    });
  }

  /**
   * Switch to the sandbox, compute a run, and show it unless a later request has superseded it.
   * @param {Recipe} recipe @param {() => Promise<() => void>} compute returns the function that shows the run
   */
  async function openWith(recipe, compute) {
    const isLatest = beginRequest();
    // Clear the forms, so that values typed for the previous run do not apply to this one.
    update((app) => ({
      ...change.modeChanged(app, "sandbox"),
      trouble: null,
      sheet: null,
      command: { ...app.command, fields: {} },
    }));
    update(withoutOutcomes);
    get().sandbox.stopAnswers?.();
    set({ making: false, opening: recipe, help: null, needsAnswers: null, answersError: null });
    if (recipe.variant === OWN_CLASSES && !answersOf(recipe)) return set({ opening: null, needsAnswers: recipe });
    try {
      const show = await compute();
      if (isLatest()) show();
    } catch (error) {
      // An error in the student's own code has its own notice.
      if (!isLatest() || get().sandbox.answersError !== null) return;
      const retry = () => void openWith(recipe, compute);
      if (error instanceof LoadError) update((app) => change.failed(app, sentenceOf(error), retry));
      else showError(sentenceOf(error));
    } finally {
      if (isLatest()) set({ opening: null });
    }
  }

  /**
   * Show a run that has just become the current one.
   * @param {Recipe} recipe @param {Computed} computed @param {string | number} [at] @param {string} [slotName]
   */
  function showNewRun(recipe, computed, at, slotName) {
    const { branch } = computed;
    const { mode } = get();
    const { position, notices } = resolveLink(recipe, computed, at);
    if (notices.length > 0) display.setNotice(branch, notices.join(" "));

    // A challenge starts after its set-up, even if that already violates a rule.
    const isSetUp = equal(recipe, shownChallenge(get())?.recipe);
    const isResumed = attempts.hasStoredMoves(recipe);
    const cursor = position ?? (isSetUp || isResumed ? lengthOf(branch) - 1 : firstMoment(branch));
    if (isResumed) {
      attempts.markOwn(recipe);
      display.markSeenUpTo(branch, cursor);
    }

    const violationSlot = position === undefined ? branch.timeline.multi?.run.opening()?.slot : undefined;
    const slot = runner.multiModule()?.parseSlot(slotName ?? "") || violationSlot;
    if (mode !== "sandbox") {
      // The user has left meanwhile. The branch is the current one by now, so this stores it for their return.
      display.showResult(branch, cursor, { requestedFrom: branch.id, slot });
      return;
    }
    display.show(branch, cursor, { keepView: false, slot });
    // Only in the details view: the stage has a toolbar, and an open menu would cover its nodes.
    if (recipe.scenario === null && recipe.commands.length === 0 && get().details) update(withProposalForm);
  }

  /**
   * Open a new run. A challenge that its lesson opens continues after the student's stored moves.
   * @param {Recipe} recipe @param {string | number} [at] @param {string} [slotName]
   */
  async function openOrResume(recipe, at, slotName) {
    const resumed = attempts.withStoredMoves(recipe);
    if (resumed !== null) {
      await open(resumed);
      // Moves that the engine rejects must not lock the student out of the challenge. But after a failed download
      // they are still valid, and a new attempt would overwrite them.
      const { trouble, retry } = get();
      const isDownloadFailure = trouble === retry?.trouble;
      if (trouble === null || isDownloadFailure) return;
    }
    // A reload may lose the state of the history entry, which names the branch. The link still has its recipe.
    const { branches, earlier } = get().sandbox;
    const [latest] = earlier;
    const latestRecipe = latest?.branches.find(({ id }) => id === latest.current)?.recipe;
    if (branches.length === 0 && latest && "isSaved" in latest && equal(latestRecipe, recipe) && !answersOf(recipe))
      return restore(latest);
    await open(recipe, at, slotName);
  }

  /** Go back to a run that was open before this one. @param {EarlierRun | SavedRun} run */
  function reopen(run) {
    if ("isSaved" in run) return void restore(run);
    const sandbox = broughtBack(get().sandbox, run, run.branches, positionOf(get()));
    const branch = currentBranch(sandbox);
    if (branch === null) return;
    set({ ...sandbox, help: null, needsAnswers: null, answersError: null });
    update(withoutOutcomes);
    display.show(branch, run.cursor, { keepView: false });
  }

  /**
   * Show the run that has this branch, as the user left it.
   * @param {number} branchId @returns {boolean} whether the tab still has that run
   */
  function returnTo(branchId) {
    const { earlier, opening, stopAnswers } = get().sandbox;
    const earlierRun = earlier.find(({ branches }) => branches.some((branch) => branch.id === branchId));
    if (earlierRun === undefined && store.findBranch(branchId) === undefined) return false;
    // A run that is still being opened must not replace this one.
    beginRequest();
    if (opening !== null) stopAnswers?.();
    update((app) => ({ ...change.modeChanged(app, "sandbox"), trouble: null }));
    set({ opening: null, needsAnswers: null });
    if (earlierRun !== undefined) reopen(earlierRun);
    return true;
  }

  return { beginRequest, open, openOrResume, reopen, returnTo };
}

/** Return the sandbox's cursor and Multi-Paxos slot, even while another mode is shown. @param {App} app */
export function sandboxView(app) {
  /** @type {Pick<App, "timeline" | "cursor">} */
  const view = app.mode === "sandbox" ? app : (app.parked.sandbox ?? { timeline: null, cursor: 0 });
  return { cursor: positionOf(view), slot: view.timeline?.multi?.name };
}

/** Remove the outcomes of another run's commands from the panel. @param {App} app @returns {App} */
function withoutOutcomes(app) {
  return { ...app, command: { ...app.command, sent: app.command.sent.filter(({ state }) => state === "pending") } };
}

/**
 * Find the event that a link names, and describe the parts of the link that could not be applied.
 * @param {Recipe} recipe @param {Computed} computed @param {string | number} [at]
 * @returns {{position: number | undefined, notices: string[]}} `position` is undefined if the link names no event
 */
function resolveLink(recipe, { branch, refused }, at) {
  const notices = refused.length > 0 ? [texts.skipped(refused, recipe.commands.length)] : [];
  if (typeof at !== "string") return { position: at, notices };
  const position = positionOfEvent(branch.timeline, at);
  if (position !== -1) return { position, notices };
  return { position: lengthOf(branch) - 1, notices: [...notices, texts.noSuchEvent(at)] };
}

/**
 * Open the form for a proposal or a put, because an empty run needs a client request first.
 * @param {App} app @returns {App}
 */
function withProposalForm(app) {
  return { ...app, node: "n1", command: { ...app.command, form: app.timeline?.multi ? "put" : "propose" } };
}
