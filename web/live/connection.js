// Keeps the feed attached to the server's live run, across the end of a run and restarts of the server.
//
// The stream's `ended` message reaches only a tab that is connected at that moment. Any other tab
// learns of the end when the server refuses its cursor and reports no active run.

/** @import {Acts} from "../state/actions.js" */
/** @import {Live, LiveInfo, Safety} from "../state/live.js" */
/** @import {Feed} from "./feed.js" */

import { getJson } from "../log/loader.js";
import { runsListed } from "../state/app.js";
import { keptToken } from "../utils/link.js";
import { askLive } from "./api.js";
import { live as texts } from "./words.js";

/** The polling interval for a run that the CLI or another tab has started. */
const POLL_EVERY_MS = 1500;

/** @param {LiveInfo} info */
const hasResponded = (info) => info.state !== undefined;

/**
 * @param {Pick<Acts, "get" | "update" | "announce">} acts @param {(part: Partial<Live>) => void} set
 * @param {Feed} feed
 * @param {object} view
 * @param {() => void} view.forget clears the previous run from the view
 * @param {(safety: Safety, saved: string | null) => Promise<void>} view.showResult shows the result of the run that has ended
 */
export function makeConnection({ get, update, announce }, set, feed, { forget, showResult }) {
  /** Return the name of the live run that is shown, or null. */
  function shownRun() {
    const { source } = get();
    return source?.kind === "live" ? source.name : null;
  }

  const wantsLiveRun = () => get().mode === "live" && get().live.watched === null;

  /** Fetch `live.json` into the state. */
  async function ask() {
    const info = await askLive();
    set({ info, token: keptToken() !== null });
    return info;
  }

  async function attach() {
    listen(await ask());
  }

  /** Open the feed of a new run, or resume that of the shown run. @param {LiveInfo} info */
  function listen({ run, epoch, before, stops_nodes, restart_hint }) {
    if (!wantsLiveRun()) return;
    if (!run) {
      // The server may still have the last events of a run that has ended.
      if (shownRun() !== null && get().live.ended === null) feed.resume();
    } else if (run === shownRun()) {
      // The server also reports no run while it cannot reach the daemon, so an end may prove false.
      set({ ended: null });
      feed.resume();
    } else {
      forget();
      set({ before: before ?? null, atEnd: { stops_nodes, restart_hint } });
      feed.open(epoch ?? "");
    }
  }

  /** Reconnect after the feed was refused, or report that its run is over. */
  async function reconnect() {
    const { watched, scenarios } = get().live;
    if (watched !== null) return scenarios.some(({ id }) => id === watched.id) ? feed.resume() : feed.close();
    const info = await askLive();
    if (!wantsLiveRun()) return;
    if (!hasResponded(info)) return feed.resume();
    set({ info });
    return info.run ? listen(info) : reportMissedEnd();
  }

  async function reportMissedEnd() {
    const run = shownRun();
    if (run === null) return feed.close();
    await refreshRuns();
    if (!wantsLiveRun() || shownRun() !== run) return;
    feed.close();
    // The entry of a part has the verdict of the whole run.
    const verdict = /** @type {Safety | null | undefined} */ (get().runs?.find((entry) => entry.run === run)?.verdict);
    reportEnd(run, verdict ? "missed" : "unsaved");
    await showResult(verdict ?? "unknown", verdict ? run : null);
  }

  /** @param {string | null} run @param {Live["ending"]} ending */
  function reportEnd(run, ending) {
    set({ ended: run, ending, busy: null });
    if (run !== null) announce(texts.ended[ending](run));
  }

  async function refreshRuns() {
    const list = await getJson("runs.json").catch(() => null);
    if (list !== null) update((now) => runsListed(now, list));
  }

  /**
   * Handle the stream's last message.
   * @param {{run: string | null, next?: string, verdict?: Safety, sentence?: string, is_superseded?: boolean}} content
   */
  async function onEnded({ run, next, verdict, sentence, is_superseded }) {
    if (is_superseded) {
      // Another cluster has become the current one, and commands now go there.
      announce(sentence ?? "");
      forget();
      return attach();
    }
    if (next !== undefined) {
      // Only a part of a long run has ended, so follow the run into the next part.
      announce(texts.continues(next));
      return attach();
    }
    reportEnd(run ?? shownRun(), run === null ? "unsaved" : "seen");
    await Promise.all([showResult(verdict ?? "unknown", verdict === undefined ? null : run), ask(), refreshRuns()]);
  }

  /** Poll for a run while none is attached. While a scenario is shown, the finder polls instead. */
  async function poll() {
    const isIdle = () => wantsLiveRun() && !document.hidden && !feed.wanted && get().live.busy === null;
    if (isIdle()) {
      const info = await askLive();
      if (isIdle()) {
        if (JSON.stringify(info) !== JSON.stringify(get().live.info)) set({ info });
        listen(info);
      }
    }
    window.setTimeout(() => void poll(), POLL_EVERY_MS);
  }
  // An exported site has no server, and so never gets a run.
  if (!document.documentElement.hasAttribute("data-static")) window.setTimeout(() => void poll(), POLL_EVERY_MS);

  return { ask, attach, listen, reconnect, onEnded };
}
