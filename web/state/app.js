// The page's single state object and its transitions, which are pure functions. main.js holds the
// current state and renders it. This file covers what all runs share: the cursor, the view and the
// open panels. Each feature defines its own part (state/live.js, state/sandbox.js, ...).

/** @import {Opened} from "../open/log.js" */
/** @import {Timeline} from "../log/timeline.js" */

import { ALGORITHM_FIRST } from "./algorithm.js";
import { COMMAND_FIRST } from "./command.js";
import { COMPARE_FIRST } from "./compare.js";
import { DISK_FIRST } from "./disk.js";
import { FIND_FIRST } from "./find.js";
import { harmAndCause } from "../log/harm.js";
import { LEARN_FIRST } from "./learn.js";
import { LIVE_FIRST } from "./live.js";
import { PAUSED, interrupted } from "./playback.js";
import { SANDBOX_FIRST } from "./sandbox.js";
import { SHARE_FIRST } from "./share.js";
import { pointAfter, pointsUpTo, restOf } from "../log/timeline.js";
import { SCALE_LEAST, SCALE_MOST, fitScale, laneWidth, layout } from "../spacetime/layout.js";

/** @typedef {{run: string, title: string, scenario: string, world: string, protocol?: string, verdict: string | null, partly?: boolean, is_empty?: boolean, files: string[], bytes?: number}} RunEntry `bytes` of the merged log */
/**
 * @typedef {object} StoryEntry a built-in simulated run
 * @property {string} name
 * @property {string} title
 * @property {"scenario" | "counterexample" | "exhibit"} kind
 * @property {"single" | "multi"} [protocol]
 * @property {string | null} [variant]
 * @property {string} [scenario]
 * @property {number} [seed]
 * @property {number} [nodes]
 * @property {string} [verdict]
 * @property {string[]} [files]
 */
/** @typedef {"replay" | "live" | "sandbox" | "story"} Mode */
/** @typedef {"do" | "verdict" | "learn" | "find"} Panel */
/** @typedef {"runs" | "share" | "compare" | "latency" | "learn" | "reach" | "help"} Sheet */
/** @typedef {{kind: "run" | "story" | "file" | "live" | "sandbox", name: string}} Source */
/** @typedef {{at?: string | number, instance?: number, slot?: string}} Moment an event of a run, by its ID or its index; `slot` is the name of a Multi-Paxos slot */

/** The initial state. It lists every field. */
export const FIRST = {
  /** @type {Mode} */ mode: "replay",
  /** @type {Source | null} */ source: null, // where the current run comes from
  /** @type {any} */ meta: null, // the run's `run.json`, or null
  /** @type {any} */ recipe: null, // the run's sandbox recipe, or null
  /** @type {Record<string, any>} */ parked: {}, // the saved state of the other modes
  /** @type {Panel} */ panel: "verdict", // which side panel is open
  /** @type {Sheet | null} */ sheet: null, // which sheet under the header is open
  shortcuts: true, // whether single-key shortcuts are on
  // Progress of the first screen: "fresh" until the user steps through the run, then "touched", and
  // "closed" once the welcome card is closed. Null for a run that was opened any other way.
  /** @type {"fresh" | "touched" | "closed" | null} */ welcome: null,
  hasOpenedRun: false, // whether the user opened the recorded run, rather than the first screen or a guide
  /** @type {string | null} */ toast: null, // brief feedback on the last action
  /** @type {RunEntry[] | null} */ runs: null, // null until the server has answered, or if there is no server
  /** @type {string | null} */ runsProblem: null, // why the server could not read all runs
  /** @type {StoryEntry[] | null} */ stories: null,
  /** @type {string | null} */ busy: null, // what is being loaded
  progress: 0, // of the loading, from 0 to 1; 0 if unknown
  /** @type {string | null} */ trouble: null, // an error message
  /** @type {{trouble: string, run: () => void} | null} */ retry: null, // repeats what failed; valid while that message is shown
  /** @type {"offered" | "dismissed" | null} */ newVersion: null, // set once the site has been published again
  /** @type {string | null} */ notice: null, // a warning about the current run
  name: "", // of the run that is shown
  /** @type {Timeline | null} */ timeline: null,
  cursor: -1, // index of the current event; -1 before the first
  instance: 0, // what is shown; 0 for all
  // The Multi-Paxos slot and position to which playback is about to switch; `by` is the direction of Next or Back,
  // and `isEnd` asks for the slot's last meaningful event.
  /** @type {{slot: number, at: number, by?: 1 | -1, isEnd?: boolean} | null} */ slotWanted: null,
  staysInSlot: false, // whether playback keeps the selected Multi-Paxos slot
  playback: PAUSED,
  speed: 1,
  /** @type {"order" | "time"} */ axis: "order",
  left: 0, // the slot at the left edge
  scale: 16, // pixels per slot
  width: 1000, // of the space-time view in pixels
  future: true, // whether events after the cursor are drawn
  peeked: false, // the same, while the run asks for a prediction
  causes: false, // whether the causal history is highlighted
  hover: -1, // the event under the pointer, -1 for none
  selected: -1, // a message, -1 for none
  /** @type {string | null} */ node: null,
  /** @type {string[]} */ picked: [], // nodes marked for one side of a partition
  /** @type {{node: string, level: "story" | "detail" | "quiet", text: string}} */ filter: { node: "", level: "detail", text: "" },
  /** @type {"light" | "dark"} */ theme: "light",
  details: false, // whether the details are open
  why: false, // whether the stage also explains the step
  proof: -1, // the violation whose evidence is being viewed; -1 for none
  menu: false, // whether the header's More menu is open
  algorithm: ALGORITHM_FIRST,
  disk: DISK_FIRST,
  live: LIVE_FIRST,
  sandbox: SANDBOX_FIRST,
  command: COMMAND_FIRST,
  learn: LEARN_FIRST,
  share: SHARE_FIRST,
  compare: COMPARE_FIRST,
  find: FIND_FIRST,
  // The clients' operations and the store of a Multi-Paxos run.
  operations: {
    /** @type {{index: number, at: number} | null} */ selected: null, // the operation that the user went to, and the position of that moment
    showsAll: false, // whether other operations are shown beside conflicting ones
    /** @type {string | null} */ storeNode: null, // whose store is shown; null for the node that has applied the most
    keyFilter: "", // the text that the store's listed keys contain
    keyPage: 0, // the page of the store's keys; 0 has the newest
  },
};
/** @typedef {typeof FIRST} App */

const RANK = { story: 0, detail: 1, quiet: 2 };
/** Pixels per slot by default. A whole run is shown if it fits at SCALE_FITS or more. */
const SCALE_USUAL = 17;
const SCALE_FITS = 11;

/** Return whether the stage is shown without the details. @param {App} app */
export function isStaged(app) {
  return !app.details && app.timeline !== null;
}

/** The mode for each kind of source. @type {Record<Source["kind"], Mode>} */
const MODE_OF = { run: "replay", file: "replay", story: "story", live: "live", sandbox: "sandbox" };

/** The fields that are saved and restored with a run when the mode changes. @type {(keyof App)[]} */
const OF_A_RUN = ["source", "meta", "recipe", "name", "notice", "timeline", "cursor", "instance", "left", "scale", "axis", "panel", "selected", "playback"];

/** Return the group of a mode: stories and recorded runs share "replay". @param {Mode} mode @returns {"replay" | "live" | "sandbox"} */
export function tabOf(mode) {
  return mode === "story" ? "replay" : mode;
}

/** Resets the interactions that were in progress on the previous run. @type {Partial<App>} */
const STILL = { slotWanted: null, staysInSlot: false, hover: -1, selected: -1, node: null, picked: [], causes: false, busy: null, trouble: null };

/**
 * Switch to another mode and restore its saved state.
 * @param {App} app @param {"replay" | "live" | "sandbox"} tab @returns {App}
 */
export function modeChanged(app, tab) {
  if (tabOf(app.mode) === tab) return app;
  const leaving = interrupted(app);
  const left = Object.fromEntries([...OF_A_RUN, /** @type {const} */ ("mode")].map((name) => [name, leaving[name]]));
  const parked = { ...app.parked, [tabOf(app.mode)]: left };
  const panel = tab === "replay" ? "verdict" : "do";
  /** @type {Partial<App>} */
  const bare = { source: null, meta: null, recipe: null, name: "", notice: null, timeline: null, cursor: -1, instance: 0, panel, playback: PAUSED };
  return { ...app, ...STILL, mode: tab, ...bare, ...parked[tab], parked, disk: DISK_FIRST };
}

/**
 * Show a run.
 * @param {App} app @param {Opened & {source: Source, recipe?: any}} run @param {Moment} [moment]
 * @returns {App}
 */
export function opened(app, { timeline, name, source, notice, meta, recipe = null }, moment = {}) {
  const mode = MODE_OF[source.kind];
  const shown = {
    ...interrupted(modeChanged(app, tabOf(mode))),
    ...STILL,
    ...{ mode, timeline, name, source, meta, recipe, notice },
    instance: timeline.instances.find((instance) => instance === moment.instance) ?? 0,
    cursor: firstCursor(timeline, moment),
    // A guide's story may arrive while the user is looking at the list of runs.
    sheet: (app.sheet === "runs" && app.learn.page === null) || app.sheet === "latency" ? null : app.sheet,
    filter: { ...app.filter, node: "", text: "" },
    future: app.future || app.welcome !== null,
    disk: { ...(tabOf(mode) === tabOf(app.mode) ? app.disk : DISK_FIRST), page: 0, real: null },
    peeked: false,
    welcome: null,
    hasOpenedRun: tabOf(mode) === "replay" ? app.learn.page === null : app.hasOpenedRun,
  };
  return followed(refitted(shown));
}

/**
 * Return the event at which a run opens: the one in the link, else the harm that a broken variant did,
 * else the first violation, else the first main event.
 * @param {Timeline} timeline @param {Moment} moment
 */
function firstCursor(timeline, { at }) {
  const place = typeof at === "string" ? timeline.at(at) : (at ?? -1);
  if (place >= 0) return place;
  const harm = timeline.multi === null && timeline.run?.variant ? harmAndCause(timeline).harm : undefined;
  const violation = harm ?? timeline.points.find((point) => point.kind === "violation");
  return violation?.at ?? Math.max(timeline.rank.indexOf(0), 0);
}

/** Position of the newest event while following a live run, as a fraction of the view's width. */
const NOW_PART = 0.86;

/**
 * Replace the timeline with a longer one of the same run.
 * @param {App} app @param {Timeline} timeline @param {number} cursor
 * @param {boolean} following whether the view follows the cursor
 * @returns {App}
 */
export function regrown(app, timeline, cursor, following) {
  // A rebuilt timeline may number its messages differently.
  const kept = timeline.core === app.timeline?.core ? app : { ...app, selected: -1, hover: -1, proof: -1 };
  const next = { ...kept, timeline, cursor };
  return following ? shownAt(next, cursorSlot(next), NOW_PART) : next;
}

/** Return whether playback has nothing left to show. @param {App} app */
export function isAtEnd(app) {
  return app.timeline !== null && app.cursor >= app.timeline.length - 1 && slotExit(app) === null;
}

/** Return where playback leaves the selected Multi-Paxos slot, or null if it does not. @param {App} app */
export function slotExit({ timeline, cursor, staysInSlot }) {
  return staysInSlot ? null : (timeline?.multi?.exitAfter(cursor) ?? null);
}

/** Count the events at which playback stops on its way to an event. @param {App} app @param {number} to */
export function stopsTo(app, to) {
  let count = 0;
  for (let at = app.cursor + 1; at <= to; at += 1) if (stopsAt(app, at)) count += 1;
  return count;
}

/** Open the message of the current event, or close the open one. @param {App} app @returns {App} */
export function messageToggled(app) {
  return { ...app, selected: app.timeline === null || app.selected >= 0 ? -1 : app.timeline.flightAt[app.cursor] };
}

/** Show an error, with a button for another try. @param {App} app @param {string} trouble @param {() => void} run @returns {App} */
export function failed(app, trouble, run) {
  return { ...app, busy: null, trouble, retry: { trouble, run } };
}

/** Return the runs to offer: all except live runs in which nothing happened, which only a link opens. @param {App} app */
export const offeredRuns = ({ runs }) => (runs ?? []).filter((entry) => !entry.is_empty);

/** Take over the content of runs.json. @param {App} app @param {{runs: RunEntry[], read_problem?: string}} list @returns {App} */
export function runsListed(app, list) {
  return { ...app, runs: list.runs, runsProblem: list.read_problem ?? null };
}

/** Clear the selection and close whatever is open. @param {App} app @returns {App} */
export function closed(app) {
  const clear = { selected: -1, node: null, picked: [], causes: false, sheet: null, trouble: null, menu: false };
  const command = { ...app.command, form: null, asking: null, line: null };
  const sandbox = { ...app.sandbox, making: false, needsAnswers: null, answersError: null };
  return { ...app, ...clear, command, sandbox, filter: { ...app.filter, node: "" }, welcome: app.welcome === null ? null : "closed" };
}

/** @param {App} app @param {string} node @returns {App} */
export function nodePicked(app, node) {
  const picked = app.node === node ? null : node;
  return { ...app, node: picked, filter: { ...app.filter, node: picked ?? "" } };
}

/** @param {App} app @param {number} flight @returns {App} */
export function messagePicked(app, flight) {
  return { ...app, selected: app.selected === flight ? -1 : flight };
}

/** Open a sheet, or close it when it is open. @param {App} app @param {Sheet} sheet @returns {App} */
export function sheetToggled(app, sheet) {
  // A link that Export made earlier may name another moment of a live run.
  return { ...app, sheet: app.sheet === sheet ? null : sheet, trouble: null, share: { ...app.share, link: null } };
}

/** Mark a node for one side of a partition, or unmark it. @param {App} app @param {string} node @returns {App} */
export function nodeMarked(app, node) {
  const picked = app.picked.includes(node) ? app.picked.filter((one) => one !== node) : [...app.picked, node];
  return { ...app, picked };
}

/** @param {App} app @param {number} cursor @returns {App} */
export function moved(app, cursor) {
  if (app.timeline === null) return app;
  const last = app.timeline.length - 1;
  return followed({ ...app, proof: -1, slotWanted: null, cursor: Math.min(Math.max(cursor, 0), last) });
}

/**
 * Return the Multi-Paxos slot that playback shows at a position, unless it is shown or the user keeps another.
 * @param {App} app @param {number} position
 */
function otherSlotAt({ timeline, staysInSlot }, position) {
  const slot = timeline?.multi?.run.log.route.slotAt(position);
  return staysInSlot || slot === timeline?.multi?.slot ? undefined : slot;
}

/** Go to the first event of the run. @param {App} app @returns {App} */
export function rewound(app) {
  const slot = otherSlotAt(app, 0);
  return { ...moved(app, 0), slotWanted: slot === undefined ? null : { slot, at: 0 } };
}

/**
 * Go to the last meaningful event, or from there to the very last one, which may only close the log.
 * @param {App} app @returns {App}
 */
export function ended(app) {
  if (app.timeline === null) return app;
  const end = (app.timeline.multi?.run.log.length ?? 0) - 1;
  const slot = otherSlotAt(app, end);
  if (slot !== undefined) return { ...app, slotWanted: { slot, at: end, isEnd: true } };
  const rest = restOf(app.timeline);
  return moved(app, app.cursor < rest ? rest : app.timeline.length - 1);
}

/**
 * Go to the next or previous event, skipping those that the filter's level hides.
 * @param {App} app @param {1 | -1} direction @returns {App}
 */
export function stepped(app, direction) {
  if (app.timeline === null) return app;
  const last = app.timeline.length - 1;
  let at = app.cursor + direction;
  while (at > 0 && at < last && !stopsAt(app, at)) at += direction;
  return moved(app, at);
}

/** @param {App} app @param {number} at */
function stopsAt({ timeline, filter, instance }, at) {
  if (timeline === null || !timeline.inRun[at]) return false;
  const about = timeline.instanceOf(at);
  return timeline.rank[at] <= RANK[filter.level] && (instance === 0 || about === 0 || about === instance);
}

/**
 * Go to the next or previous key moment.
 * @param {App} app @param {1 | -1} direction @returns {App}
 */
export function turned(app, direction) {
  if (app.timeline === null) return app;
  const at = pointAfter(app.timeline, app.cursor, app.instance, direction);
  return moved(app, at >= 0 ? at : direction > 0 ? app.timeline.length - 1 : 0);
}

/** Return the kinds of key moment that an event is. @param {App} app @param {number} at @returns {string[]} */
export function pointsAt({ timeline, instance }, at) {
  const points = timeline?.points ?? [];
  const here = points.slice(pointsUpTo(points, at - 1), pointsUpTo(points, at));
  return here.filter((point) => instance === 0 || point.instance === null || point.instance === instance).map(({ kind }) => kind);
}

/** @param {App} app @param {number} instance @returns {App} */
export function narrowed(app, instance) {
  return followed(refitted({ ...app, instance, selected: -1, hover: -1 }));
}

/** @param {App} app @param {"order" | "time"} axis @returns {App} */
export function axisChanged(app, axis) {
  return followed({ ...app, axis });
}

/** Set the view's width. A run that fitted the view still fits afterwards. @param {App} app @param {number} width @returns {App} */
export function resized(app, width) {
  const next = { ...app, width };
  if (app.timeline === null || width === app.width) return next;
  const whole = layout(app.timeline, app.instance, app.axis).width * app.scale;
  const wasWhole = app.left === 0 && whole <= laneWidth(app.width) + 1;
  return followed(wasWhole ? refitted(next) : next);
}

/** Choose the initial scale. @param {App} app @returns {App} */
function refitted(app) {
  if (app.timeline === null) return app;
  const fit = fitScale(layout(app.timeline, app.instance, app.axis), app.width);
  return { ...app, left: 0, scale: fit >= SCALE_FITS ? Math.min(fit, 34) : SCALE_USUAL };
}

/** Show the whole run. @param {App} app @returns {App} */
export function fitted(app) {
  if (app.timeline === null) return app;
  return { ...app, left: 0, scale: fitScale(layout(app.timeline, app.instance, app.axis), app.width) };
}

/**
 * Zoom around a point on the screen.
 * @param {App} app @param {number} factor @param {number} [px] from the left of the lanes; the middle if absent
 * @returns {App}
 */
export function zoomed(app, factor, px = laneWidth(app.width) / 2) {
  if (app.timeline === null) return app;
  const least = Math.min(fitScale(layout(app.timeline, app.instance, app.axis), app.width), SCALE_MOST);
  const scale = Math.min(Math.max(app.scale * factor, least, SCALE_LEAST), SCALE_MOST);
  return panned({ ...app, scale, left: app.left + px / app.scale - px / scale }, 0);
}

/** @param {App} app @param {number} px to the right @returns {App} */
export function panned(app, px) {
  if (app.timeline === null) return app;
  const where = layout(app.timeline, app.instance, app.axis);
  const most = Math.max(where.width - laneWidth(app.width) / app.scale, 0);
  return { ...app, left: Math.min(Math.max(app.left + px / app.scale, 0), most) };
}

/** @param {App} app */
function cursorSlot({ timeline, instance, axis, cursor }) {
  return timeline === null ? 0 : layout(timeline, instance, axis).x[Math.max(cursor, 0)];
}

/** Pan so that a slot is at a given fraction of the view's width. @param {App} app @param {number} slot @param {number} part */
function shownAt(app, slot, part) {
  return panned({ ...app, left: slot - (laneWidth(app.width) / app.scale) * part }, 0);
}

/** Pan so that the cursor is visible. @param {App} app @returns {App} */
function followed(app) {
  const slot = cursorSlot(app);
  const part = ((slot - app.left) * app.scale) / laneWidth(app.width);
  return part >= 0.02 && part <= 0.94 ? panned(app, 0) : shownAt(app, slot, 0.45);
}

/**
 * Return the selected instance, else that of the latest event up to the cursor that has an instance.
 * The views use `shownInstance` instead, which ignores late and repeated messages.
 * @param {App} app
 */
export function currentInstance({ timeline, instance, cursor }) {
  if (instance !== 0 || timeline === null) return instance;
  return timeline.current[Math.max(cursor, 0)] || (timeline.instances[0] ?? 0);
}
