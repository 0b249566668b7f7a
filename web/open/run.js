// Opens served runs, stories and dropped files. On an error, the page shows a message and keeps the
// current run.

/** @import {App, Moment, Source} from "../state/app.js" */
/** @import {Opened} from "./log.js" */
/** @import {Catalogue} from "../log/types.d.ts" */
/** @import {Store} from "../state/store.js" */

import { describedHarm } from "../log/harm.js";
import { COMPANIONS, LogError, MERGED } from "../log/files.js";
import { MEMORY_BYTES, openAt, openDropped } from "./log.js";
import { getJson, LoadError } from "../log/loader.js";
import { droppedFiles, folderOf, named } from "../log/source.js";
import { withWhy } from "../log/timeline.js";
import * as change from "../state/app.js";
import { interrupted } from "../state/playback.js";
import { words } from "../words.js";

/** The story on the first screen. */
export const FIRST_STORY = "tour";

/**
 * @param {Store} store @param {() => Promise<Catalogue>} catalogue the user may open a run before it has loaded
 */
export function makeOpener({ get, update }, catalogue) {
  /** Counts the requests. Only the latest may change the page. */
  let latest = 0;
  /** Show the progress in whole percent, so that a download does not render the page for every piece. @param {number} part */
  function progress(part) {
    const rounded = Math.ceil(part * 100) / 100;
    if (rounded !== get().progress) update((now) => ({ ...now, progress: rounded }));
  }

  /** @returns {Promise<import("../state/app.js").RunEntry[]>} */
  async function fetchRuns() {
    const list = await getJson("runs.json");
    update((now) => change.runsListed(now, list));
    return list.runs;
  }

  /** Fetch the list of runs again, because a run may have been recorded since. On an error, the old list stays. */
  const refreshRuns = () => fetchRuns().catch(() => get().runs);

  /** @param {"run" | "story"} kind @param {string} name @returns {Promise<Opened>} */
  async function load(kind, name) {
    const { runs, stories } = get();
    if (kind === "story") {
      const story = stories?.find((one) => one.name === name);
      // A linked story may be opened before the list of stories has loaded.
      if (stories !== null && story === undefined) throw new LogError(words.noSuchStory(name));
      return openAt(await catalogue(), folderOf(kind, name), story?.files ?? [MERGED, ...COMPANIONS], name);
    }
    const isNamed = (/** @type {{run: string}} */ one) => one.run === name;
    const entry = runs?.find(isNamed) ?? (await fetchRuns()).find(isNamed);
    if (entry === undefined) {
      const { runsProblem } = get();
      throw new LogError(runsProblem === null ? words.noSuchRun(name) : words.unlistedRun(name, runsProblem));
    }
    return openAt(await catalogue(), folderOf(kind, name), entry.files, name, progress, entry.bytes);
  }

  /**
   * @param {string} what is being loaded @param {() => Promise<Opened>} load
   * @param {Source["kind"]} kind @param {Moment} [moment]
   * @param {() => boolean} [isWanted] whether the result should still be shown
   */
  async function show(what, load, kind, moment, isWanted = () => true) {
    latest += 1;
    const [ticket, tab] = [latest, change.tabOf(get().mode)];
    // Close sheets about the previous run. The list of runs stays until the new run has loaded.
    const kept = (/** @type {App} */ now) => (now.timeline === null || now.sheet === "runs" ? now.sheet : null);
    update((now) => ({ ...interrupted(now), sheet: kept(now), busy: words.loading(what), progress: 0, trouble: null }));
    try {
      const loaded = await load();
      if (kind === "story" && (moment?.at ?? moment?.slot ?? moment?.instance) === undefined) {
        moment = { at: describedHarm(loaded.timeline, loaded.name) };
      }
      const slot = await loaded.timeline.multi?.run.locate(moment ?? {});
      const read = slot === undefined ? loaded : { ...loaded, timeline: slot.timeline, notice: slot.notice ?? loaded.notice };
      // A newer request has superseded this one.
      if (ticket !== latest) return;
      if (!isWanted()) return stay();
      const source = { kind, name: read.name };
      update((now) => {
        const opened = change.opened(now, { ...read, source }, slot ?? moment);
        // If the user has switched mode meanwhile, stay there and save this run for their return.
        return change.tabOf(now.mode) === tab ? opened : change.modeChanged(opened, change.tabOf(now.mode));
      });
    } catch (error) {
      // Ignore errors of a superseded request.
      if (ticket !== latest) return;
      if (!isWanted()) return stay();
      const trouble = troubleOf(what, error);
      update((now) => {
        // An empty page offers the other runs instead.
        const shown = now.timeline === null && now.learn.page === null ? { ...now, sheet: /** @type {const} */ ("runs") } : now;
        return error instanceof LoadError ? change.failed(shown, trouble, () => void show(what, load, kind, moment)) : { ...shown, busy: null, trouble };
      });
    }
  }

  /** @type {import("../state/actions.js").Acts["openRun"]} */
  async function openRun(name, at, instance, slot) {
    await show(name, () => load("run", name), "run", { at, instance, slot });
    void explain(name);
  }
  /** @type {import("../state/actions.js").Acts["openStory"]} */
  const openStory = (name, at, instance, slot) => show(name, () => load("story", name), "story", { at, instance, slot });
  /** @type {import("../state/actions.js").Acts["openStoryIf"]} */
  const openStoryIf = (name, isWanted) => show(name, () => load("story", name), "story", {}, isWanted);

  /**
   * Ask the server for explanations if the run's folder has no why.json, as in older runs. The run is
   * shown meanwhile.
   * @param {string} name of the run
   */
  async function explain(name) {
    const { source, timeline, runs } = get();
    const entry = runs?.find((one) => one.run === name);
    if (timeline === null || timeline.multi !== null || source?.kind !== "run" || source.name !== name) return;
    if (entry?.bytes === undefined || entry.bytes > MEMORY_BYTES || entry.files.includes("why.json")) return;
    // The page works without explanations, so ignore a failure.
    const why = await getJson(`${folderOf("run", name)}/why.json`).catch(() => null);
    if (why === null) return;
    update((now) => (now.timeline?.core === timeline.core ? { ...now, timeline: withWhy(now.timeline, why) } : now));
  }

  /** @param {File[]} files */
  function openPicked(files) {
    if (files.length === 0) return Promise.resolve();
    const { name } = named(files);
    return show(name, async () => openDropped(await catalogue(), files, name, progress), "file");
  }

  /** @param {DataTransfer} transfer */
  function openTransfer(transfer) {
    const load = () => droppedFiles(transfer).then(async ({ files, name }) => openDropped(await catalogue(), files, name, progress));
    return show(words.droppedLogs(transfer.items.length), load, "file");
  }

  function stay() {
    latest += 1;
    update((now) => ({ ...now, busy: null }));
  }

  return { load, refreshRuns, stay, openRun, openStory, openStoryIf, openPicked, openDropped: openTransfer };
}

/**
 * Return the message for a failed load. An unexpected error is a bug in the page: it is shown, so
 * that the page does not wait forever, and logged to the console.
 * @param {string} what was to be opened @param {unknown} error
 */
function troubleOf(what, error) {
  if (error instanceof LogError) return error.message;
  console.warn(error);
  return words.notOpened(what, error instanceof Error ? error.message : String(error));
}
