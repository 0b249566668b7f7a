// Finds the scenarios that run on real nodes, and decides which one Live cluster shows.

/** @import {Acts} from "../state/actions.js" */
/** @import {App} from "../state/app.js" */
/** @import {Line} from "../log/types.d.ts" */
/** @import {Announced, Live, LiveInfo} from "../state/live.js" */

import { isAtEnd } from "../state/app.js";
import { askLive, askScenarios } from "./api.js";

const POLL_EVERY_MS = 700;
/** How often to check whether the command of an ended scenario has released its cluster. */
const RELEASE_POLL_COUNT = 20;
/** A step without a caption logs no `step_started`, so these events also show that a stop is over. */
const AFTER_STOP = new Set(["fault_applied", "fault_undone", "propose_invoked", "command_invoked", "run_finished"]);

const nextPoll = () => new Promise((resolve) => window.setTimeout(resolve, POLL_EVERY_MS));

/**
 * Return the sentence of the stop at which a scenario waits after an event, or null if it does not wait.
 * @param {string | null} stop the same before the event @param {Line} line @returns {string | null}
 */
export function stopAfter(stop, line) {
  if (line.event === "step_started") return line.stop ? line.say : null;
  return AFTER_STOP.has(line.event) && line.mechanism !== "outside" ? null : stop;
}

/** Return whether the picture has reached the stop at which the scenario waits. @param {App} app */
export function hasReachedStop(app) {
  const { mode, live, timeline, cursor } = app;
  if (mode !== "live" || live.watched?.state !== "running" || live.stop === null || timeline === null) return false;
  return timeline.multi ? isAtEnd(app) : cursor >= (timeline.steps.at(-1) ?? 0);
}

/**
 * Return whether playback is paused before the newest event, or only moves to the next key moment.
 * An automatic pause at a violation counts too, so that nothing takes the viewer away from it.
 * @param {App} app
 */
export const isStepping = (app) => app.timeline !== null && !isAtEnd(app) && app.playback.state !== "playing";

/** Identify the live run's latest command, or return null if it has had none. @param {LiveInfo | null} info */
const latestCommand = (info) => (info?.run && info.command_count ? `${info.run} ${info.command_count}` : null);

/**
 * @param {Acts["get"]} get @param {(part: Partial<Live>) => void} set
 * @param {(scenario: Announced) => void} watch shows a scenario
 * @param {(info: LiveInfo) => void} follow shows the live run instead of the scenario
 */
export function makeScenarioFinder(get, set, watch, follow) {
  /** The IDs of the scenarios that were over when the user came here; null before the first answer. @type {Set<string> | null} */
  let old = null;
  /** The IDs of the scenarios that were shown or passed over. @type {Set<string>} */
  const handled = new Set();
  let hasServer = false;

  const isOpen = () => get().mode === "live" && get().learn.page === null;

  /** Update the list, and the state of the scenario that is shown. */
  async function refresh() {
    const all = await askScenarios();
    if (all === null) return false;
    old ??= new Set(all.filter(({ state }) => state !== "running").map(({ id }) => id));
    const scenarios = all.filter(({ id, state }) => state === "running" || !old?.has(id));
    const { live } = get();
    let { watched } = live;
    if (watched !== null && watched.state !== "ended") {
      // `make clean` removes announcements.
      watched = all.find(({ id }) => id === watched?.id) ?? { ...watched, state: "ended" };
    }
    const hasChanged = JSON.stringify([scenarios, watched]) !== JSON.stringify([live.scenarios, live.watched]);
    if (hasChanged) set({ scenarios, watched });
    return true;
  }

  /**
   * Return whether showing a scenario would interrupt a run on another cluster. A scenario ends the
   * live run on its own cluster before it starts.
   * @param {Announced} scenario
   */
  async function wouldInterrupt(scenario) {
    const { live, source } = get();
    if (live.watched !== null) return live.watched.state === "running";
    const { run, state } = await askLive();
    if (state === undefined || state === "beginning") return true;
    return Boolean(run) && (scenario.state === "running" || run === source?.name);
  }

  /** Follow a live command that came after the watched scenario, or offer to. @param {LiveInfo} info */
  function noticeCommand(info) {
    const { live } = get();
    if (JSON.stringify(info) === JSON.stringify(live.info)) return;
    const command = latestCommand(info);
    const isNew = command !== null && command !== latestCommand(live.info) && live.watched?.state !== "running";
    set({ info, hasNewCommand: isNew || (live.hasNewCommand && command !== null) });
    if (isNew && !isStepping(get())) follow(info);
  }

  async function look() {
    // An exported site has no list of scenarios.
    if (document.documentElement.hasAttribute("data-static")) return;
    // Ask in this order, so that a command just after a scenario does not count as one during it.
    const shown = get().live.watched;
    const info = shown === null ? null : await askLive();
    if (!(await refresh())) return;
    if (info?.state !== undefined && isOpen() && get().live.watched?.id === shown?.id) noticeCommand(info);
    const { scenarios, watched } = get().live;
    const next = scenarios.findLast(({ id, state }) => id !== watched?.id && (state === "running" || !handled.has(id)));
    if (next === undefined) return;
    const interrupts = await wouldInterrupt(next);
    if (!isOpen()) return;
    for (const { id } of scenarios) handled.add(id);
    if (!interrupts && get().live.watched?.id !== next.id) watch(next);
  }

  async function poll() {
    // `state` is missing while the server does not respond.
    hasServer ||= get().live.info?.state !== undefined;
    if (isOpen() && !document.hidden && hasServer) await look();
    void nextPoll().then(poll);
  }
  void nextPoll().then(poll);

  return {
    /** Show a scenario that is running now, and ignore those that are over. */
    restart() {
      old = null;
      return look();
    },
    /** Wait until a scenario's command has exited. It first restarts the nodes of `up`. @param {Announced} scenario */
    async released(scenario) {
      for (let count = 0; count < RELEASE_POLL_COUNT; count += 1) {
        const found = (await askScenarios())?.find(({ id }) => id === scenario.id);
        if (found?.state !== "ended" || found.has_exited) return;
        await nextPoll();
      }
    },
  };
}
