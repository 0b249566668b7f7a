// Shows a branch at a cursor, plays it from there, and remembers how much of it the user has seen.
//
// Two fields of the sandbox's state belong to one cursor. `rest` marks a cursor that counts as the end of the run,
// although events follow it. `turn` marks the cursor at which further commands join the latest fork.

/** @import {App} from "../state/app.js" */
/** @import {Branch} from "../state/sandbox.js" */
/** @import {Runner} from "./runner.js" */
/** @import {SandboxStore} from "./store.js" */

import { restOf } from "../log/timeline.js";
import { positionOf, runOf, violationsOf } from "../recipe/positions.js";
import * as change from "../state/app.js";
import { solvedAt } from "../state/challenges.js";
import { atEnd, inRest, inTurn } from "../state/sandbox.js";
import { isPlaying } from "../state/playback.js";
import { lastAtSameTime, lengthOf } from "./places.js";

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/**
 * @typedef {object} ShowOptions
 * @property {boolean} keepView whether to keep the scroll position, the zoom, the panel and the selection
 * @property {number | null} [slot] the slot of a Multi-Paxos run; by default the one that playback shows at the cursor
 */

/** @typedef {ReturnType<typeof makeDisplay>} Display */

/**
 * @param {object} dependencies
 * @param {SandboxStore} dependencies.store
 * @param {Runner["multiModule"]} dependencies.multiModule
 * @param {(to: number) => void} dependencies.playTo starts playback, which stops at that event
 */
export function makeDisplay({ store, multiModule, playTo }) {
  const { get, update, set } = store;
  /** The last cursor that the sandbox, and not the user, has set. */
  let lastSetCursor = -1;
  /**
   * The furthest event that has been shown of the last command's result.
   * @type {{run: unknown, cursor: number} | null}
   */
  let furthestSeen = null;
  /** The parts of an opened recipe or link that could not be applied. @type {WeakMap<Branch["recipe"], string>} */
  const notices = new WeakMap();

  /**
   * Return the state that shows a branch, switching to the sandbox if necessary.
   * @param {App} app @param {Branch} branch @param {number} position @param {ShowOptions} options
   * @returns {App}
   */
  function withBranchShown(app, branch, position, { keepView, slot = null }) {
    const multi = multiModule();
    const multiRun = branch.timeline.multi?.run;
    const { timeline, cursor } =
      multiRun && multi ? multi.viewAt(multiRun, position, slot) : { timeline: branch.timeline, cursor: position };
    const { meta, recipe } = branch;
    // The branch may have got another name since it was computed.
    const { name } = store.findBranch(branch.id) ?? branch;
    const source = { kind: /** @type {const} */ ("sandbox"), name };
    const run = { timeline, name, source, notice: notices.get(branch.recipe) ?? null, meta, recipe };

    const inSandbox = change.modeChanged(app, "sandbox");
    const { left, scale, panel, instance, node } = inSandbox;
    const view = keepView ? { left, scale, panel, instance, node } : { panel: /** @type {const} */ ("do") };
    const opened = change.moved(change.opened(inSandbox, run), cursor);
    const sandbox = { ...opened.sandbox, current: branch.id, whatif: null, turn: null };
    return change.moved({ ...opened, ...view, sandbox }, cursor);
  }

  /** @param {Branch} branch @param {number} cursor @param {ShowOptions} options */
  function show(branch, cursor, options) {
    update((app) => withBranchShown(app, branch, cursor, options));
    lastSetCursor = positionOf(get());
  }

  /** Show a branch without changing the view, by default at the same cursor. @param {Branch} branch */
  function switchTo(branch, cursor = positionOf(get())) {
    show(branch, cursor, { keepView: true });
  }

  /**
   * Show a branch that the user has waited for, unless they have selected another one meanwhile. If they have left
   * the sandbox, store it for their return.
   * @param {Branch} branch @param {number} cursor
   * @param {{requestedFrom: number, slot?: number | null}} options `requestedFrom` is the id of the branch that was
   *   shown at the time of the request
   * @returns {boolean} whether the branch is now on the screen
   */
  function showResult(branch, cursor, { requestedFrom, slot }) {
    const { mode, sandbox, sheet, filter } = get();
    if (sandbox.current !== requestedFrom) return false;
    const options = { keepView: true, slot };
    if (mode === "sandbox") {
      show(branch, cursor, options);
      return true;
    }
    update((app) => {
      const shown = withBranchShown(app, branch, cursor, options);
      return { ...change.modeChanged(shown, change.tabOf(mode)), sheet, filter };
    });
    return false;
  }

  /**
   * Play from the cursor to the end of a run. If no later event is worth a stop, the cursor stays where it is, and
   * `rest` records that this counts as the end.
   * @param {Branch} branch
   */
  function playToEnd(branch) {
    const { id, timeline } = branch;
    const from = positionOf(get());
    // The stage stops where a challenge is solved, so that the caption and the ring show the result.
    const solved = change.isStaged(get()) && solvedAt(get()) > from ? solvedAt(get()) : Infinity;
    if (!timeline.multi && solved < Infinity) return playTo(lastAtSameTime(branch, solved));

    const jumps = timeline.multi && reducedMotion.matches;
    if (jumps) {
      // Playback selects the slot as it goes, but a jump must select it itself.
      switchTo(branch, violationsOf(timeline).find((at) => at > from) ?? lengthOf(branch) - 1);
    } else if (timeline.multi) {
      // The end of a slot's timeline represents the end of the run.
      playTo((get().timeline ?? timeline).length - 1);
    } else {
      playTo(restOf(timeline));
    }
    set({ rest: isPlaying(get()) || jumps ? null : { branch: id, cursor: positionOf(get()) } });
  }

  return {
    show,
    switchTo,
    showResult,
    playToEnd,
    /** Show a notice whenever this branch is shown. @param {Branch} branch @param {string} notice */
    setNotice(branch, notice) {
      notices.set(branch.recipe, notice);
    },
    /** Record that the user has seen a new result only up to `cursor`. @param {Branch} branch @param {number} cursor */
    markSeenUpTo(branch, cursor) {
      furthestSeen = { run: runOf(branch.timeline), cursor };
    },
    /** Whether the user is known to have seen no event after `cursor`. @param {Branch} branch @param {number} cursor */
    isUnseenAfter: (branch, cursor) => furthestSeen?.run === runOf(branch.timeline) && cursor >= furthestSeen.cursor,
    /** Whether the user has moved the cursor away from the end. @param {number} oldCursor where it was before */
    hasUserLeftEnd(oldCursor) {
      const app = get();
      const cursor = positionOf(app);
      return app.mode === "sandbox" && !atEnd(app) && cursor !== oldCursor && cursor !== lastSetCursor;
    },
    /** Call after each render. `rest` and `turn` apply to one cursor, so they end when it moves. @param {App} app */
    trackCursor(app) {
      if (furthestSeen !== null && furthestSeen.run === runOf(app.timeline)) {
        furthestSeen.cursor = Math.max(furthestSeen.cursor, positionOf(app));
      }
      if (app.mode === "sandbox" && app.sandbox.rest !== null && !inRest(app)) set({ rest: null });
      if (app.mode === "sandbox" && app.sandbox.turn !== null && !inTurn(app)) set({ turn: null });
    },
  };
}
