// The Live cluster section. Events come from the feed, and commands go to the server.
// The user can rewind while the run continues, and return to the newest event.
// A scenario on real nodes uses the same feed, but is played at the pace of a recorded run.

/** @import {App} from "../state/app.js" */
/** @import {Catalogue, Line} from "../log/types.d.ts" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Checks} from "../log/timeline.js" */
/** @import {Step} from "../state/command.js" */
/** @import {Answer} from "./api.js" */
/** @import {LinkedMoment} from "./linked_moment.js" */
/** @import {Announced, Live, LiveInfo, Safety} from "../state/live.js" */

import { isChange } from "../command/voters.js";
import { readVariants } from "../learn/list.js";
import { isMulti, loadMulti } from "../open/protocol.js";
import { getJson } from "../log/loader.js";
import { folderOf } from "../log/source.js";
import { withKnownSource } from "../recipe/own_code.js";
import { sentenceOf } from "../state/actions.js";
import * as change from "../state/app.js";
import { skippedToNow } from "../state/cursor.js";
import { isPlaying, paused, wentLive } from "../state/playback.js";
import { nothing } from "../vendor/lit-html/lit-html.js";
import { askLive, askScenarios, changeResult, post } from "./api.js";
import { makeConnection } from "./connection.js";
import { Feed } from "./feed.js";
import { hasArrived, showMoment } from "./linked_moment.js";
import { withEvents } from "./reader.js";
import { supportedChecks, whileDisconnected } from "./safety.js";
import { otherScenarios, scenarioStatus } from "./scenario_view.js";
import { hasReachedStop, isStepping, makeScenarioFinder, stopAfter } from "./scenarios.js";
import { liveBeside, liveStage } from "./view.js";
import { scenario as scenarioTexts, live as texts } from "./words.js";

/**
 * @param {Pick<Acts, "get" | "update" | "announce" | "trouble" | "openRun" | "refreshRuns">} acts
 * @param {() => Catalogue} catalogue
 * @param {() => void} togglePlayback
 */
export function makeLive(acts, catalogue, togglePlayback) {
  const { get, update } = acts;
  /** The latest verdict and explanations, which may arrive before their events. @type {Checks} */
  let checks = {};
  /** The code for Multi-Paxos runs, once it has loaded. @type {Awaited<ReturnType<typeof loadMulti>> | null} */
  let multi = null;
  let isLoadingMulti = false;
  /** The events that wait for that code, or for the user's return to this section. @type {Line[]} */
  let waiting = [];
  /** The moment that a link names, until its event has arrived. @type {LinkedMoment | null} */
  let linked = null;

  /** @param {Partial<Live>} part */
  const set = (part) => update((now) => ({ ...now, live: { ...now.live, ...part } }));

  const clearTrouble = () => update((now) => ({ ...now, trouble: null }));

  const feed = new Feed({
    isShown: () => get().mode === "live",
    state: onFeedState,
    lines: arrived,
    onMessage,
    refused: () => void reconnect(),
  });
  const { ask, attach, listen, reconnect, onEnded } = makeConnection(acts, set, feed, { forget, showResult });
  const finder = makeScenarioFinder(get, set, watch, follow);

  /** @param {Live["feed"]} state */
  function onFeedState(state) {
    set({ feed: state });
    if (state === "open" && get().trouble === texts.noAnswer) clearTrouble();
    if (state !== "open" && get().live.ended === null) setSafety(whileDisconnected(get().live.safety));
  }

  /** @param {Safety} safety */
  function setSafety(safety) {
    if (safety === get().live.safety) return;
    set({ safety });
    showArrived();
  }

  /** @param {Line[]} lines */
  function arrived(lines) {
    waiting = waiting.concat(lines);
    showArrived();
  }

  /** Show the events that wait, and the checker's latest results. */
  function showArrived() {
    const before = get();
    if (before.mode !== "live") return;
    if (multi === null && waiting.some(isMulti)) return void loadMultiCode();
    const lines = waiting.splice(0);
    const supported = supportedChecks(checks, before.live.safety);
    update((now) => withEvents(now, lines, supported, { catalogue: catalogue(), multi }));
    if (before.live.watched !== null && lines.length > 0) playScenario(before, lines);
    showLinked();
  }

  /** After a failure, the next events cause another attempt. */
  async function loadMultiCode() {
    if (isLoadingMulti) return;
    isLoadingMulti = true;
    try {
      multi = await loadMulti();
    } catch (error) {
      return acts.trouble(sentenceOf(error));
    } finally {
      isLoadingMulti = false;
    }
    showArrived();
  }

  /**
   * Play a scenario's new events, unless the user has paused it before its newest event.
   * @param {App} before the state before they were added @param {Line[]} lines
   */
  function playScenario(before, lines) {
    set({ stop: lines.reduce(stopAfter, before.live.stop) });
    // The nodes keep retrying during a stop. Playing every retry would leave the picture behind.
    const isSameStop = before.live.stop !== null && before.live.stop === get().live.stop;
    if (isSameStop && hasReachedStop(before) && !isStepping(before)) return goLive();
    // A new timeline opens at its end, from where playback starts at the beginning.
    const isNew = get().source !== before.source;
    const hasMore = change.isAtEnd(before) && !change.isAtEnd(get());
    if (!isPlaying(get()) && (isNew || hasMore)) togglePlayback();
  }

  /** @param {"live" | "safety" | "verdict" | "why" | "ended"} name @param {any} content */
  function onMessage(name, content) {
    // An ended part reports no run, although the run may continue. `ended` follows, and asks the server.
    if (name === "live")
      return content.run === null ? undefined : set({ info: withKnownSource(content, get().live.info) });
    if (name === "ended") return void (get().live.watched === null ? onEnded(content) : scenarioEnded(content));
    if (name === "safety") return setSafety(content.verdict);
    checks = { ...checks, [name]: content };
    showArrived();
  }

  /** Show a scenario from its first event. @param {Announced} scenario */
  function watch(scenario) {
    forget();
    set({ watched: scenario, before: null, busy: null });
    update(paused);
    feed.open(scenario.id, "live/scenario-events");
  }

  /** Apply the verdict of the saved run. @param {Announced} scenario */
  async function scenarioEnded(scenario) {
    set({ watched: withKnownSource(scenario, get().live.watched), ended: scenario.run });
    const safety = scenario.result?.verdict ?? "unknown";
    // The verdict of a truncated run may cite events that are not here.
    await showResult(safety, scenario.result && !scenario.is_truncated ? scenario.run : null);
    if (scenario.result) await acts.refreshRuns();
  }

  /**
   * Show the result of the run that has ended. The live verdict lacks its last events, so fetch the saved one.
   * @param {Safety} safety @param {string | null} saved the run directory of the events that are shown
   */
  async function showResult(safety, saved) {
    const { ended } = get().live;
    if (get().live.safety !== "violated") setSafety(safety);
    if (saved === null) return;
    const paths = ["verdict.json", "why.json"].map((file) => `${folderOf("run", saved)}/${file}`);
    const [verdict, why] = await Promise.all(paths.map((path) => getJson(path).catch(() => null)));
    if (get().live.ended !== ended) return;
    if (verdict !== null) onMessage("verdict", verdict);
    if (why !== null) onMessage("why", why);
  }

  /** Return from a scenario to the live run, and start one if none is active. */
  async function leaveScenario() {
    const { watched } = get().live;
    if (watched === null) return;
    set({ busy: scenarioTexts.releasing });
    await finder.released(watched);
    const info = await ask();
    set({ busy: null });
    // The next scenario of a series may have started meanwhile.
    if (get().mode !== "live" || get().live.watched?.id !== watched.id) return;
    follow(info);
    if (!info.run && info.available && get().live.token) begin();
  }

  /** Close the scenario, and show the live run if there is one. @param {LiveInfo} info */
  function follow(info) {
    feed.close();
    forget();
    listen(info);
  }

  /** Switch to live mode, and attach to the active run or a running scenario. */
  async function enter() {
    update((now) => change.modeChanged(now, "live"));
    if (get().live.watched !== null) {
      feed.close();
      forget();
    }
    showArrived();
    await attach();
    if (get().live.info?.state !== undefined) await finder.restart();
  }

  /**
   * Show a moment of a live run or a running scenario. Return false if that run is no longer active.
   * @param {LinkedMoment} moment @param {() => boolean} isWanted whether the link is still the latest request
   */
  async function openMoment(moment, isWanted) {
    const [info, scenarios] = await Promise.all([askLive(), askScenarios()]);
    const scenario = scenarios?.find(({ run, state }) => run === moment.run && state === "running");
    if (!isWanted() || (info.run !== moment.run && scenario === undefined)) return false;
    await enter();
    if (scenario !== undefined && get().live.watched?.id !== scenario.id) watch(scenario);
    linked = moment;
    showLinked();
    return true;
  }

  /**
   * Show a run in this section if it is active, because its directory lacks the nodes' events until it is saved.
   * Return whether it is. @param {LinkedMoment} moment
   */
  async function openIfActive(moment) {
    if (get().runs?.find(({ run }) => run === moment.run)?.verdict !== null) return false;
    if (!(await openMoment(moment, () => true))) {
      // The run may have been saved since the list was fetched.
      await acts.refreshRuns();
      return false;
    }
    update((now) => ({ ...now, sheet: null }));
    if (moment.at === undefined) {
      linked = null;
      goLive();
    }
    return true;
  }

  function showLinked() {
    if (linked === null || !hasArrived(get(), linked)) return;
    showMoment(acts, linked).catch((error) => acts.trouble(sentenceOf(error)));
    linked = null;
  }

  /** Clear the previous run from the view. */
  function forget() {
    checks = {};
    waiting = [];
    set({ ended: null, safety: "checking", watched: null, stop: null, hasNewCommand: false });
    update((now) => wentLive({ ...now, timeline: null, source: null, meta: null, cursor: -1 }));
  }

  /** @param {"begin" | "end"} what @param {string} busy */
  async function run(what, busy) {
    set({ busy });
    clearTrouble();
    const answer = await post(what, what === "begin" && get().live.info?.has_choice ? get().live.choice : {});
    set({ busy: null });
    if (!answer.ok && !(what === "begin" && answer.run)) return acts.trouble(answer.sentence);
    acts.announce(answer.sentence);
    if (what === "begin") await attach();
  }

  const begin = () => {
    // The second click of a double click comes before the button has disappeared.
    if (get().live.busy !== null) return;
    forget();
    void run("begin", texts.beginning);
  };
  /** @param {Live["choice"]} choice */
  function choose(choice) {
    set({ choice });
    // The list of variants shows their descriptions.
    void readVariants(/** @type {any} */ (acts));
  }
  const startActs = { begin, choose, open: (/** @type {string} */ name) => void acts.openRun(name) };
  const end = () => {
    if (get().live.busy === null) void run("end", texts.ending);
  };

  /** Jump to the newest event, and follow the run again. */
  function goLive() {
    if (get().mode === "live") update(skippedToNow);
  }

  const scenarioActs = { goLive, watch, open: startActs.open, leave: () => void leaveScenario() };

  return {
    ask,
    enter,
    openMoment,
    openIfActive,
    goLive,
    /** Attach when live mode is entered, and disconnect when it is left. @param {boolean} here */
    modeChanged(here) {
      if (here) void enter();
      else feed.close();
    },
    /** @param {Step} step @returns {Promise<Answer>} */
    async command(step) {
      const answer = await post("commands", step);
      if (answer.live !== undefined) set({ info: answer.live });
      return isChange(step) && answer.ok && answer.live !== undefined ? changeResult(answer.live) : answer;
    },
    /** @param {App} app */
    scenarioStatus: (app) => scenarioStatus(app, scenarioActs),
    /** @param {App} app */
    beside(app) {
      const others = otherScenarios(app, scenarioActs);
      if (app.live.watched === null) return [others, liveBeside(app, { ...startActs, end, goLive })];
      return [app.details && app.timeline !== null ? scenarioStatus(app, scenarioActs) : nothing, others];
    },
    /** @param {App} app */
    stage(app) {
      if (app.live.watched === null) return liveStage(app, startActs);
      return app.timeline === null ? scenarioStatus(app, scenarioActs) : nothing;
    },
  };
}
