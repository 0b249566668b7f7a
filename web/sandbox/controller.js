// Creates the parts of the sandbox, connects them, and returns the interface that the rest of the web UI uses.
//
// A *recipe* is a seed, settings and a list of commands, from which the *engine* computes a run deterministically.
// A command at an earlier event makes a new recipe, whose run becomes a new *branch*. A run is shown either on the
// *stage*, which is the ring with its caption, or in the *details view*. In the sandbox's files, a *cursor* is a
// position in the whole log; see recipe/positions.js. A *challenge* is a run with a goal, which a student must reach
// with commands of their own, the *moves*.

/** @import {Catalogue} from "../log/types.d.ts" */
/** @import {Acts} from "../state/actions.js" */
/** @import {App} from "../state/app.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Branch} from "../state/sandbox.js" */

import { compareWith } from "../compare/actions.js";
import { readVariants } from "../learn/list.js";
import { openPart } from "../learn/progress.js";
import { positionOf } from "../recipe/positions.js";
import { recipeOf, recipeOfForm } from "../recipe/recipes.js";
import { sentenceOf } from "../state/actions.js";
import { placeOf as guidePlace } from "../state/learn.js";
import { atEnd, shownBranch } from "../state/sandbox.js";
import { makeBranchActions } from "./branch_actions.js";
import { branchBar, branchRows } from "./branches.js";
import { makeChallengeActions } from "./challenge_actions.js";
import { makeAttempts } from "./challenge_attempts.js";
import { challengeCard } from "./challenge_card.js";
import { moveFocus } from "./challenge_focus.js";
import { updateHint } from "./challenge_hint.js";
import { makeChecker } from "./checker.js";
import { makeApplyCommand } from "./command_apply.js";
import { makeCommandQueue } from "./command_queue.js";
import { makeUndoCommand } from "./command_undo.js";
import { makeDisplay } from "./display.js";
import { makeEngine } from "./engine_loader.js";
import { exploration } from "./explore.js";
import { makeWays } from "./explore_actions.js";
import { deliveryOf, heldList, messageSteps } from "./manual_delivery.js";
import { makeOpener } from "./opener.js";
import { isByHand } from "./recipe.js";
import { makeRunner } from "./runner.js";
import { keepRunsAcrossReloads } from "./saved_runs.js";
import { makeSandboxStore } from "./store.js";
import { sandboxBeside, sandboxStage } from "./view.js";
import { makeViewActions } from "./view_actions.js";
import { sandbox as texts } from "./words.js";

/**
 * @param {Omit<Acts, "engine" | "fork" | "openSandbox" | "judge" | "link"> & {playOn: (to: number) => void}} acts
 * @param {() => Catalogue} catalogue
 * @param {(step: Step, cursor?: number) => void} give gives a command through the panel, which reports its outcome
 */
export function makeSandbox(acts, catalogue, give) {
  const { get, announce, trouble: showError } = acts;
  // The functions that get `allActs` are typed as needing every action, but use only those in `acts`.
  const allActs = /** @type {any} */ (acts);
  const loadVariants = () => void readVariants(allActs);

  // Each part depends only on those above it.
  const store = makeSandboxStore(acts);
  keepRunsAcrossReloads(store);
  const { engine, offered, preload } = makeEngine(store.set);
  const runner = makeRunner({ store, engine, catalogue });
  const display = makeDisplay({ store, multiModule: runner.multiModule, playTo: acts.playOn });
  const attempts = makeAttempts(store);
  const opener = makeOpener({ store, runner, display, attempts, showError });
  const applyCommand = makeApplyCommand({ store, runner, display, attempts });
  const undoCommand = makeUndoCommand({ store, runner, display, attempts });
  const queue = makeCommandQueue({ store, display, applyCommand });
  const checker = makeChecker({ store, engine, showError });

  const viewActions = makeViewActions({ store, opener, engine, loadVariants });
  const branchActions = {
    ...makeBranchActions({ store, runner, display, moveCursor: acts.go, announce, showError }),
    compare: (/** @type {Branch} */ branch) => void compareWith(allActs, branch),
  };
  const challengeActions = makeChallengeActions({
    store,
    runner,
    display,
    attempts,
    opener,
    undo: () => queue.enqueue(undoCommand),
    openCoursePart: (part) => openPart(allActs, part),
    showError,
  });
  const exploreActions = makeWays({
    get,
    set: store.set,
    trouble: showError,
    engineFor: runner.engineFor,
    turn: branchActions.add,
    open: opener.open,
  });

  /**
   * Open the current run in the sandbox at the same event, and optionally give a command there.
   * @param {Step} [step]
   */
  async function fork(step) {
    const app = get();
    if (app.mode !== "sandbox") {
      const recipe = recipeOf(app);
      if (recipe === null) return showError(texts.recordedHow);
      await opener.open(recipe, Math.max(positionOf(app), 0), app.timeline?.multi?.name);
      announce(texts.ownRun);
    }
    if (step === undefined || get().mode !== "sandbox" || get().trouble !== null) return;
    const outcome = await queue.command(step).catch((error) => ({ ok: false, sentence: sentenceOf(error) }));
    if (!outcome.ok) showError(outcome.sentence);
  }

  /** Call when the user switches to the sandbox. The first visit opens the run from before a reload, or a new one. */
  function enter() {
    loadVariants();
    const { branches, opening, earlier, engine: status } = get().sandbox;
    const needsRun = branches.length === 0 && opening === null && status !== "missing";
    if (needsRun && earlier.length > 0) opener.reopen(earlier[0]);
    else if (needsRun) void opener.open(recipeOfForm({}));
    else if (["off", "failed"].includes(status)) viewActions.start();
  }

  /** Call after each render. @param {App} app */
  function drawn(app) {
    attempts.recordIfSolved(app);
    moveFocus(app);
    updateHint(app, store, runner).catch((error) => {
      store.set({ help: null });
      showError(sentenceOf(error));
    });
    // A tour or lesson leads to a challenge, which needs the engine.
    if (guidePlace(app) !== null && app.learn.arrived !== "") preload();
    display.trackCursor(app);
  }

  return {
    engine,
    /** Find out early whether an engine is available. */
    prepare: offered,
    enter,
    drawn,
    open: opener.openOrResume,
    returnTo: opener.returnTo,
    fork,
    command: queue.command,
    go: branchActions.go,
    judge: checker.check,
    judgeIfReady: checker.checkIfReady,

    /** Whether a message is waiting for manual delivery. @param {number} flight the message's index */
    waits: (flight) => deliveryOf(get(), flight) !== null,
    /**
     * Deliver a clicked message, if it is waiting for manual delivery.
     * @param {number} flight @returns {boolean} whether it was waiting
     */
    delivers(flight) {
      const step = deliveryOf(get(), flight);
      if (step !== null) give(step);
      return step !== null;
    },

    // The rest returns what the page renders.
    /** @param {App} app */
    beside: (app) => sandboxBeside(app, viewActions),
    /** @param {App} app */
    stage: (app) => sandboxStage(app, viewActions),
    /** @param {App} app */
    branches: (app) => branchRows(app, branchActions),
    /** @param {App} app */
    branchBar: (app) => branchBar(app, branchActions),
    /** @param {App} app @param {unknown} controls */
    challenge: (app, controls) => challengeCard(app, challengeActions, controls),
    /** @param {App} app */
    exploration: (app) => exploration(app, { ...exploreActions, fill: viewActions.fill }),
    /** @param {App} app */
    held: (app) => heldList(app, { give, rewind: branchActions.rewind }),
    /** @param {App} app @param {number} flight */
    messageActs: (app, flight) => messageSteps(app, flight, app.mode === "sandbox" ? give : (step) => void fork(step)),
    hint: manualDeliveryHint,
  };
}

/** Return the instruction for manual delivery; empty in other runs. @param {App} app */
function manualDeliveryHint(app) {
  const branch = shownBranch(app);
  if (branch === null || !isByHand(branch.recipe)) return "";
  // In a Multi-Paxos run, the list of held messages is in view, and the grid of slots needs the space.
  if (branch.timeline.multi) return "";
  return atEnd(app) ? texts.clickToDeliver : texts.heldPast;
}
