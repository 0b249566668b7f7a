// The student's progress, which the browser keeps. Each lesson has its own entry, so that two tabs do not overwrite
// each other's results. An entry with an unknown value counts as missing.

/** @import {App} from "./app.js" */
/** @import {Recipe} from "./sandbox.js" */

import { LESSONS, TOUR_KEY, leadsToWriting, placesOf } from "../lessons/guides.js";
import { forget, keep, kept } from "../utils/storage.js";
import { learned, placeOf } from "./learn.js";
import { forgetPredictions, recordPrediction } from "./predictions.js";

/** A result replaces only those before it. */
const RESULTS = /** @type {const} */ (["answered", "shown", "solved"]);
/** @typedef {typeof RESULTS[number]} Result */

const PLACE_KEY = "progress-place";
const TOUR_PLACE_KEY = "progress-tour-place";

/** The ID of "Write Paxos" as a part of the course. */
export const WRITE_KEY = "write";

/** @typedef {{page: "tour" | "exhibit" | "write", id: string}} Part */

/** @type {Part[]} */
const COURSE = [
  { page: "tour", id: TOUR_KEY },
  ...LESSONS.flatMap(
    /** @returns {Part[]} */ ({ id }) =>
      leadsToWriting("exhibit", id)
        ? [
            { page: "exhibit", id },
            { page: "write", id: WRITE_KEY },
          ]
        : [{ page: "exhibit", id }],
  ),
];

/** Return the ID under which an exercise of "Write Paxos" has its result. @param {string} name */
export const exerciseId = (name) => `${WRITE_KEY}-${name}`;

/** @param {string} id the ID of a part of the course or of an exercise, or `fix-` and a variant's name */
const keyOf = (id) => `progress-of-${id}`;

/** @param {string} id */
export const resultOf = (id) => RESULTS.find((result) => result === kept("localStorage", keyOf(id)));

/** @param {string} id @param {Result} result */
export function recordResult(id, result) {
  const old = resultOf(id);
  if (old === undefined || RESULTS.indexOf(old) < RESULTS.indexOf(result)) keep("localStorage", keyOf(id), result);
}

/** @param {string} id the ID of a challenge, or the result of `shownMovesId` */
const movesKeyOf = (id) => `moves-of-${id}`;

/**
 * The commands of an attempt at a challenge, including its set-up. They count events, so they fit only their release.
 * @typedef {Pick<Recipe, "commands" | "release">} Moves
 */

/** Store the student's attempt at a challenge. @param {string} id @param {Moves} moves */
export function recordMoves(id, { commands, release }) {
  keep("localStorage", movesKeyOf(id), JSON.stringify({ commands, release }));
}

/** Return the stored attempt. @param {string} id @returns {Moves} */
export function movesOf(id) {
  try {
    const stored = JSON.parse(kept("localStorage", movesKeyOf(id)) ?? "[]");
    // Releases up to 0.9.0 stored only the commands.
    const moves = Array.isArray(stored) ? { commands: stored } : stored;
    return moves.commands.every((/** @type {any} */ one) => one.do) ? moves : { commands: [] };
  } catch {
    return { commands: [] };
  }
}

/** Return the ID under which the moves of a challenge's "Show me" are stored. @param {string} id the challenge's */
export const shownMovesId = (id) => `shown-${id}`;

/** Store the text of the editor. @param {string} key @param {string} source */
export const recordCode = (key, source) => keep("localStorage", `code-of-${key}`, source);
/** @param {string} key */
export const codeOf = (key) => kept("localStorage", `code-of-${key}`);

/**
 * Store the code that last passed an exercise. Later edits leave it as it is.
 * @param {string} name @param {string} source with normalized indentation @param {string} draft as it was typed
 */
export function recordSolution(name, source, draft) {
  recordCode(`passed-${name}`, source);
  if (draft.trim() !== source.trim() || passedDraftOf(name) !== null) recordCode(`typed-${name}`, draft);
}
/** Return the code that last passed as it was typed, or null if normalizing has never changed it. @param {string} name */
export const passedDraftOf = (name) => codeOf(`typed-${name}`);
/** @param {string} name */
export const solutionOf = (name) => codeOf(`passed-${name}`);

/** Remember the open guide's place, and the answer to its question. @param {App} app */
export function recordPlace(app) {
  const key = app.learn.page === "write" ? WRITE_KEY : placeOf(app)?.key;
  if (key === undefined) return;
  for (const name of app.learn.page === "tour" ? [PLACE_KEY, TOUR_PLACE_KEY] : [PLACE_KEY]) {
    if (kept("localStorage", name) !== key) keep("localStorage", name, key);
  }
  const answer = app.learn.answers[key];
  recordPrediction(key, answer);
  if (answer >= 0) recordResult(app.learn.guideId, "answered");
}

/** Return the index of the tour's last visited place. A finished tour starts again. */
export function tourPlace() {
  const unfinished = placesOf("tour", TOUR_KEY).slice(0, -1);
  return Math.max(
    unfinished.findIndex(({ key }) => key === kept("localStorage", TOUR_PLACE_KEY)),
    0,
  );
}

/** List the guides, each with the index of the last visited place, or -1. */
function guidesWithPlace() {
  const last = kept("localStorage", PLACE_KEY);
  const keys = (/** @type {Part} */ { page, id }) =>
    page === "write" ? [id] : placesOf(page, id).map(({ key }) => key);
  return COURSE.map((one) => ({ ...one, place: keys(one).indexOf(last ?? "") }));
}

export const hasProgress = () => guidesWithPlace().some(({ id, place }) => place >= 0 || resultOf(id) !== undefined);

/** Return the last visited place, or the next unsolved guide if that one is solved; null once all are solved. */
export function placeToContinue() {
  const guides = guidesWithPlace();
  const from = Math.max(
    guides.findIndex(({ place }) => place >= 0),
    0,
  );
  const next = [...guides.slice(from), ...guides].find(({ id }) => resultOf(id) !== "solved");
  return next === undefined ? null : { ...next, place: Math.max(next.place, 0) };
}

/** @param {Pick<import("./store.js").Store, "update">} store */
export function resetProgress({ update }) {
  forget("localStorage", /^(progress|moves|code)-/);
  forgetPredictions();
  update((now) => learned(now, { answers: {}, place: 0 }));
}
