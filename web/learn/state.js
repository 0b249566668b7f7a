// The state of the tours, lessons and known bugs, and its transitions.

/** @import {App} from "../state.js" */
/** @import {Scene} from "./scenes.js" */
/** @import {Variant} from "./variants.js" */

import { exhibitAfter, exhibitOf, placeIndex, placesOf } from "./guides.js";

/** @typedef {"tour" | "exhibit" | "lessons" | "variants" | "variant"} Room */

/**
 * @typedef {object} Repair the editor of one variant
 * @property {boolean} open
 * @property {Record<string, string>} sources what was typed, by variant
 * @property {boolean} running
 * @property {string} progress what the engine is doing
 * @property {any} answer the engine's, or null
 * @property {string | null} error a sentence
 */

/**
 * @typedef {object} Learn
 * @property {Room | null} room the kind of page that is open
 * @property {string} exhibit the guide that is or was last open: a lesson's ID or a tour's key
 * @property {number} place the index of the open guide's caption
 * @property {Record<string, number>} answers the index of the reader's answer, by the place's key
 * @property {string} arrived the scene that was last brought to the screen
 * @property {string} challenge the guide whose challenge was taken to the sandbox: a tour's key or a lesson's ID; empty for none
 * @property {string | null} trouble
 * @property {Variant[] | null} variants null until they have been read
 * @property {{text: string, rule: string, insight: string}} filter of the list of variants
 * @property {string} variant the one that is open
 * @property {string} story of that variant: which of its stories is shown
 * @property {Repair} repair
 */

/** @type {Learn} */
export const LEARN_FIRST = {
  room: null,
  exhibit: "",
  place: 0,
  answers: {},
  arrived: "",
  challenge: "",
  trouble: null,
  variants: null,
  filter: { text: "", rule: "", insight: "" },
  variant: "",
  story: "",
  repair: { open: false, sources: {}, running: false, progress: "", answer: null, error: null },
};

/** @param {App} app @param {Partial<Learn>} part @returns {App} */
export function learned(app, part) {
  return { ...app, learn: { ...app.learn, ...part } };
}

/** Open a guide at a place. @param {App} app @param {"tour" | "exhibit"} room @param {string} exhibit @param {number} place @returns {App} */
export function guided(app, room, exhibit, place) {
  const was = app.learn;
  const to = Math.min(Math.max(place, 0), placesOf(room, exhibit).length - 1);
  // Selecting the current place again restores its scene.
  const here = was.room === room && was.exhibit === exhibit && was.place === to;
  return learned({ ...app, playing: false }, { room, exhibit, place: to, arrived: here ? "" : was.arrived, trouble: null });
}

/** Close the guide or list. Answers and edited code are kept. @param {App} app @returns {App} */
export function left(app) {
  return learned(app, { room: null, arrived: "", trouble: null });
}

/** Open the next lesson, or close the last one. @param {App} app @returns {App} */
export function wentOn(app) {
  const { room, exhibit } = app.learn;
  const after = exhibitAfter(room, exhibit);
  return after === undefined ? left(app) : guided(app, "exhibit", after.id, 0);
}

/** Go to the next or previous caption. After the last one, open the next lesson. @param {App} app @param {1 | -1} direction @returns {App} */
export function turned(app, direction) {
  const { room, exhibit, place } = app.learn;
  if (room !== "tour" && room !== "exhibit") return app;
  if (direction > 0 && !mayGoOn(app)) return app;
  if (direction > 0 && place + 1 >= placesOf(room, exhibit).length) return wentOn(app);
  return guided(app, room, exhibit, place + direction);
}

/** Whether the question at this place, if there is one, has been answered. @param {App} app */
export function mayGoOn(app) {
  const here = placeOf(app);
  return here === null || here.beat.question === undefined || app.learn.answers[here.key] !== undefined;
}

/** Record the first answer to a question; -1 skips it. @param {App} app @param {number} answer @returns {App} */
export function predicted(app, answer) {
  const here = placeOf(app);
  const { answers } = app.learn;
  if (here === null || here.beat.question === undefined || answers[here.key] !== undefined) return app;
  if (answer >= here.beat.question.answers) return app;
  return learned(app, { answers: { ...answers, [here.key]: answer } });
}

/** Return the current place of the open guide, or null. @param {App} app */
export function placeOf(app) {
  const { room, exhibit, place } = app.learn;
  if (room !== "tour" && room !== "exhibit") return null;
  return placesOf(room, exhibit)[place] ?? null;
}

/**
 * Return the scene to show, with a key that changes whenever the scene does.
 * @param {App} app
 * @returns {{key: string, scene: Scene} | null}
 */
export function sceneOf(app) {
  const here = placeOf(app);
  if (here === null) return null;
  const { question } = here.beat;
  const answered = question !== undefined && app.learn.answers[here.key] !== undefined;
  if (answered && question.then !== undefined) return { key: `${here.key}!`, scene: { ...here.beat, ...question.then } };
  return { key: here.key, scene: here.beat };
}

/** Whether events after the cursor must be hidden. @param {App} app */
export function hidesFuture(app) {
  return placeOf(app) !== null;
}

/** Return the URL hash of the open guide or list; empty if none is open. @param {App} app */
export function learnHash(app) {
  const { room, exhibit, variant } = app.learn;
  if (room === "lessons" || room === "variants") return room;
  if (room === "variant") return `variant=${variant}`;
  const here = placeOf(app);
  if (here === null) return "";
  const beat = here.beatNumber > 1 ? `.${here.beatNumber}` : "";
  return room === "tour" ? `${exhibit}=${here.stepNumber}${beat}` : `exhibit=${exhibit}${beat}`;
}

/**
 * Return the state that a link asks for.
 * @param {App} app @param {URLSearchParams} fields
 * @returns {App | null} null for any other kind of link
 */
export function followed(app, fields) {
  const tour = fields.has("intro") ? "intro" : fields.has("tour") ? "tour" : undefined;
  if (tour !== undefined) {
    const [step, beat] = (fields.get(tour) ?? "").split(".").map(Number);
    return guided(app, "tour", tour, placeIndex(tour, step, beat || 1));
  }
  const [exhibit, beat] = (fields.get("exhibit") ?? "").split(".");
  if (exhibitOf(exhibit) !== undefined) return guided(app, "exhibit", exhibit, Number(beat || 1) - 1);
  if (fields.has("lessons")) return learned(app, { room: "lessons", trouble: null });
  if (fields.has("variants")) return learned(app, { room: "variants", trouble: null });
  const variant = fields.get("variant");
  if (variant === null) return null;
  // The result of one variant's repair must not be shown for another.
  const repair = { ...app.learn.repair, answer: null, error: null };
  return learned(app, { room: "variant", variant, story: "", arrived: "", trouble: null, repair });
}
