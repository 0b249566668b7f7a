// Tells a screen reader the story of the run: each caption once and in order, and then the verdict.
//
// The visible caption cannot be the live region, because one frame may pass several key moments.
// Each sentence is therefore appended to a hidden log.

/** @import {App} from "../state/app.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {KeyMoment} from "../ring/key_moments/key_moment.js" */

import { marksAt } from "../details/verdict_panel.js";
import { positionOf } from "../recipe/positions.js";
import { captionOf } from "../ring/key_moments/captions.js";
import { keyMomentIndexAt, keyMomentsOf } from "../ring/key_moments/index.js";
import { plainParts } from "../ring/parts.js";
import { partitionPreview } from "../ring/view.js";
import { slotExit, tabOf } from "../state/app.js";
import { isAdvancing } from "../state/cursor.js";
import { isPlaying } from "../state/playback.js";
import { words } from "../words.js";

/** The most captions that one frame announces. Earlier ones are only counted. */
const MAX_CAPTIONS = 20;
/** The most sentences that the log keeps. */
const MAX_SENTENCES = 50;

/** Stands for the latest caption at the start of a run, when no earlier caption is due. */
const NOTHING = { position: Infinity, text: "" };

const log = /** @type {HTMLElement} */ (document.getElementById("story"));

/** The state of the previous frame, or null if it showed no caption. @type {App | null} */
let previous = null;
let previousPosition = -1;
/** The latest caption that was announced, and the position of its key moment. */
let announced = NOTHING;
/** Whether the verdict has been announced since that caption. */
let hasVerdict = false;
let wasViolated = false;
/** The texts of the previous frame that are announced when they appear. @type {string[]} */
let notices = [];

/** Announce what is new on the stage. Call this after each render. @param {App} app */
export function announceStory(app) {
  const caption = document.getElementById("say");
  // A guide has its own live regions, and the first screen's run would interrupt the welcome.
  if (caption === null || app.timeline === null || app.welcome === "fresh" || app.sandbox.opening !== null) {
    previous = null;
    log.replaceChildren();
    notices = [];
    return;
  }
  const before = previous?.mode === app.mode && previous.name === app.name ? previous : null;
  const preview = partitionPreview(app, app.timeline.members);
  if (before === null) wasViolated = false;
  const story = preview === null ? [...newCaptions(app, before, textOf(caption)), ...newVerdict(app)] : [];
  const results = newNotices(preview);
  // A challenge's goal introduces the story, and its result follows it.
  append(before === null ? [...results, ...story] : [...story, ...results]);
  previous = app;
  previousPosition = positionOf(app);
}

/** @param {Element} element */
const textOf = (element) => (element.textContent ?? "").replace(/\s+/g, " ").trim();

/**
 * Return the captions that have been reached since the previous frame.
 * @param {App} app @param {App | null} before @param {string} shown the visible caption
 */
function newCaptions(app, before, shown) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const positionInLog = (/** @type {KeyMoment} */ { at }) =>
    at === null ? -Infinity : (timeline.multi?.positionAt(at) ?? at);
  const moments = keyMomentsOf(app);
  const place = keyMomentIndexAt(app, app.cursor);
  const current = moments[place];
  const position = positionInLog(current);
  const isForward = before !== null && positionOf(app) >= previousPosition;
  if (before === null) announced = NOTHING;
  // In a long run, the event may still be loading.
  if (current.at !== null && timeline.line(current.at).pending) return [];
  // Playback may enter a Multi-Paxos slot at a key moment that it has already passed.
  if (isForward && isAdvancing(before) && announced !== NOTHING && position < announced.position) return [];
  // The count of a live node's retries keeps growing.
  if (isForward && position === announced.position && current.repeats) return [];

  // In a recorded run, a jump skips the captions on the way. In the user's own cluster they are new.
  const hearsAll = isForward && (isAdvancing(before) || tabOf(app.mode) !== "replay");
  const first = hearsAll ? moments.findLastIndex((moment) => positionInLog(moment) <= announced.position) + 1 : place;
  const skippedCount = Math.max(place + 1 - first - MAX_CAPTIONS, 0);
  const passed = moments.slice(first + skippedCount, place);
  const texts = [...passed.map((moment) => plainParts(timeline, captionOf(app, moment).parts)), shown];
  const changed = texts.filter((text, index) => text !== (texts[index - 1] ?? announced.text));
  announced = { position, text: shown };
  if (changed.length > 0) hasVerdict = false;
  return skippedCount > 0 ? [words.captionsSkipped(skippedCount), ...changed] : changed;
}

/** Return the header's verdict if the story has just ended, or has reached its first violation. @param {App} app */
function newVerdict(app) {
  const { mark } = marksAt(app);
  const isFirstViolation = mark === "violated" && !wasViolated;
  wasViolated = mark === "violated";
  // A challenge hides the verdict, and shows its own result.
  const sign = document.querySelector(".verdict-sign-text");
  if (sign === null || mark === "" || mark === "checking" || !(isFirstViolation || (!hasVerdict && hasEnded(app))))
    return [];
  hasVerdict = true;
  return [words.spokenVerdict(textOf(sign))];
}

/** Return whether playback has stopped at the last key moment of a run that no longer grows. @param {App} app */
function hasEnded(app) {
  const moments = keyMomentsOf(app);
  const isGrowing = app.mode === "live" && app.live.ended === null;
  return !isGrowing && !isPlaying(app) && app.cursor >= moments[moments.length - 1].stopAt && slotExit(app) === null;
}

/** Return the texts that have appeared inside `data-announced`, and a changed preview. @param {string | null} preview */
function newNotices(preview) {
  const known = notices;
  notices = [...document.querySelectorAll("[data-announced] > *")].map(textOf);
  if (preview !== null) notices.push(preview);
  return notices.filter((text) => !known.includes(text));
}

/** @param {string[]} sentences */
function append(sentences) {
  log.append(...sentences.map((textContent) => Object.assign(document.createElement("div"), { textContent })));
  while (log.childElementCount > MAX_SENTENCES) log.firstElementChild?.remove();
}
